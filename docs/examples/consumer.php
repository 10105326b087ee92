<?php

// A consumer loop over plain HTTP, for PHP 8.1 or later with pcntl (Debian's php-cli). It runs until SIGTERM or Ctrl-C.
//
//   php consumer.php QUEUE GROUP
//
// QUEEN_URL is the broker's address, and QUEEN_TOKEN an optional bearer token.
// LEASE_SECONDS is how far ahead the lease is renewed.

declare(strict_types=1);

/**
 * Replace this with your own work, and throw to fail the message. A message can arrive twice, so make the work safe to repeat.
 * PHP has no background timer: call $keepLease() between steps, and keep each step shorter than half of LEASE_SECONDS.
 *
 * @param array<string, mixed> $message
 * @param Closure(): void $keepLease throws LeaseLost
 */
function work(array $message, Closure $keepLease): void
{
    if (($message['data']['total'] ?? 0) <= 0) {
        throw new DomainException('the total must be positive');
    }
    for ($second = 0; $second < ($message['data']['seconds'] ?? 0); $second++) {
        sleep(1);
        $keepLease();
    }
}

final class LeaseLost extends Exception
{
}

final class Consumer
{
    private const SIZE = ['batch' => 10, 'partitions' => 1]; // ten messages of one partition, or one job

    private bool $stopping = false;
    private float $renewAt = 0;

    public function __construct(
        private readonly string $url,
        private readonly string $token,
        private readonly string $queue,
        private readonly string $group,
        private readonly int $leaseSeconds,
    ) {
    }

    public function stop(): void
    {
        fwrite(STDERR, "stopping\n");
        $this->stopping = true;
    }

    /** Reports show `consumer` as the holder of a lease. */
    private static function popFields(): array
    {
        return [...self::SIZE, 'consumer' => gethostname() . ':' . getmypid()];
    }

    public function run(): void
    {
        // The poll is short and never cancelled, because an answer that is already on its way carries a lease.
        $query = http_build_query(['consumerGroup' => $this->group, ...self::popFields(), 'wait' => 'true', 'timeout' => 5000]);
        while (!$this->stopping) {
            $answer = $this->call('pop/queue/' . rawurlencode($this->queue) . "?$query", attempts: 1);
            $this->renewAt = 0; // The queue's leaseTime may be short, so a new lease is renewed at once.
            $messages = $answer['messages'] ?? [];
            while ($message = array_shift($messages)) {
                $messages = $this->ack($message, $this->outcomeOf($message), $messages);
            }
        }
    }

    /**
     * "retry" hands back this message and all later ones at once, and uses up no retry.
     *
     * @param array<string, mixed> $message
     * @return array{status: string, error?: string}
     */
    private function outcomeOf(array $message): array
    {
        $outcome = ['status' => 'retry'];
        try {
            if (!$this->stopping) {
                $this->keepLease($message['leaseId']);
                work($message, function () use ($message): void {
                    $this->keepLease($message['leaseId']);
                });
                $outcome = ['status' => 'completed'];
            }
        } catch (LeaseLost $error) {
            fwrite(STDERR, "{$error->getMessage()}\n");
        } catch (Throwable $error) {
            $outcome = ['status' => 'failed', 'error' => $error->getMessage()];
        }
        return $outcome;
    }

    /**
     * Returns the messages to work on: the rest of the batch, or the next batch, which the last ack fetches.
     *
     * @param array<string, mixed> $message
     * @param array{status: string, error?: string} $outcome
     * @param list<array<string, mixed>> $rest
     * @return list<array<string, mixed>>
     */
    private function ack(array $message, array $outcome, array $rest): array
    {
        $completed = $outcome['status'] === 'completed';
        $fields = ['transactionId', 'partitionId', 'offset', 'leaseId'];
        $ids = array_intersect_key($message, array_flip($fields));
        $body = ['consumerGroup' => $this->group, 'acknowledgments' => [[...$ids, ...$outcome]]];
        if ($completed && $rest === [] && !$this->stopping) {
            $body['next'] = ['queue' => $this->queue, ...self::popFields(), 'leaseSeconds' => $this->leaseSeconds];
            $this->renewAt = hrtime(true) / 1e9 + $this->leaseSeconds / 3;
        }
        $answer = $this->call('ack/batch', $body);
        // A refused ack or renewal has status 200 too, so read `success`.
        $accepted = ($answer['results'] ?? $answer)[0]['success'] ?? false;
        echo $message['transactionId'], ' ', $accepted ? $outcome['status'] : 'unconfirmed', "\n";
        // If `next` fails, it has no messages, and the poll meets the error.
        // After a refusal or any other status, another consumer may have the rest of the batch.
        return $answer['next']['messages'] ?? ($accepted && $completed ? $rest : []);
    }

    private function keepLease(string $leaseId): void
    {
        $now = hrtime(true) / 1e9;
        if ($now < $this->renewAt) {
            return;
        }
        try {
            $answer = $this->call('lease/' . rawurlencode($leaseId) . '/extend', ['seconds' => $this->leaseSeconds]);
        } catch (RuntimeException $error) {
            throw new LeaseLost($error->getMessage()); // The message is not at fault.
        }
        if (!($answer['success'] ?? false)) {
            throw new LeaseLost('the lease was not renewed');
        }
        $this->renewAt = $now + $this->leaseSeconds / 3;
    }

    /**
     * Sends a GET, or a POST if there is a body. Repeats it after 429, 5xx or a lost connection, and throws after another error status.
     *
     * @param array<string, mixed>|null $body
     * @return array<mixed>|null the answer, or null after 204 or when the attempts are used up
     */
    private function call(string $path, ?array $body = null, int $attempts = 5): ?array
    {
        $context = stream_context_create(['http' => [
            'method' => $body === null ? 'GET' : 'POST',
            'header' => ['Content-Type: application/json', ...($this->token === '' ? [] : ["Authorization: Bearer $this->token"])],
            'content' => $body === null ? '' : json_encode($body, JSON_THROW_ON_ERROR | JSON_INVALID_UTF8_SUBSTITUTE),
            'timeout' => 15,
            'ignore_errors' => true,
        ]]);
        for ($attempt = 0; $attempt < $attempts; $attempt++) {
            $http_response_header = []; // PHP fills this variable when an answer arrives.
            $text = @file_get_contents("$this->url/api/v1/$path", false, $context);
            $head = implode("\n", $http_response_header);
            $status = preg_match('~^HTTP/\S+ (\d+)~', $head, $match) ? (int) $match[1] : 0;
            $answer = json_decode((string) $text, true, 1024); // null if the connection broke inside the body
            if ($status === 204 || ($status === 200 && is_array($answer))) {
                return $answer;
            }
            if (!in_array($status, [0, 200, 429], true) && $status < 500) {
                throw new RuntimeException("$path: $status $text");
            }
            $pause = preg_match('~^Retry-After: *(\d+)~mi', $head, $match) ? (int) $match[1] : 2 ** $attempt / 2;
            fwrite(STDERR, "$path: $status " . ($text === false ? 'no answer' : $text) . "; pausing for $pause s\n");
            usleep((int) ($pause * 1e6));
        }
        return null;
    }
}

$consumer = new Consumer(
    url: getenv('QUEEN_URL') ?: 'http://127.0.0.1:6632',
    token: getenv('QUEEN_TOKEN') ?: '',
    queue: $argv[1] ?? 'invoices',
    group: $argv[2] ?? 'billing',
    leaseSeconds: (int) (getenv('LEASE_SECONDS') ?: 60),
);
pcntl_async_signals(true);
pcntl_signal(SIGTERM, $consumer->stop(...));
pcntl_signal(SIGINT, $consumer->stop(...));
$consumer->run();
