# api.sh: requests to the broker at $api, for the tests inside a root; sourced, not run.
# shellcheck shell=bash
api=http://127.0.0.1:6632/api/v1

push() {
    [[ $(curl -fsS "$api/push" -d '{"items":[{"queue":"'"$1"'","payload":"for '"$1"'"}]}') == *'"queued"'* ]]
}

# sqs URL ACTION INPUT: prints the answer of the SQS endpoint.
sqs() {
    curl -fsS "$1" -H "X-Amz-Target: AmazonSQS.$2" -H 'Content-Type: application/x-amz-json-1.0' -d "$3"
}

# sqs_round_trip URL QUEUE
sqs_round_trip() {
    local queue=\"QueueUrl\":\"$1/000000000000/$2\"
    [[ $(sqs "$1/" CreateQueue '{"QueueName":"'"$2"'"}') == *"$queue"* ]]
    [[ $(sqs "$1/" SendMessage "{$queue,\"MessageBody\":\"hello\"}") == *MessageId* ]]
    [[ $(sqs "$1/" ReceiveMessage "{$queue,\"WaitTimeSeconds\":20}") == *'"Body":"hello"'* ]]
}

# Pops the queue's message and acks it.
consume() {
    local answer field fields=''
    answer=$(curl -fsS "$api/pop/queue/$1?wait=true&timeout=120000")
    [[ $answer == *"\"for $1\""* ]]
    for field in transactionId partitionId leaseId; do
        [[ $answer =~ \"$field\":\"[^\"]+\" ]]
        fields+=${BASH_REMATCH[0]},
    done
    [[ $(curl -fsS "$api/ack" -d "{$fields\"status\":\"completed\"}") == *'"success":true'* ]]
}
