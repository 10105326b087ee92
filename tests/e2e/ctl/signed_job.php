<?php

declare(strict_types=1);

$body = file_get_contents('php://input');
$id = $_SERVER['HTTP_WEBHOOK_ID'] ?? '';
$time = $_SERVER['HTTP_WEBHOOK_TIMESTAMP'] ?? '';
$secret = getenv('JOB_SECRET') ?: throw new LogicException('JOB_SECRET is not set');
$expected = 'v1,' . base64_encode(hash_hmac('sha256', "$id.$time.$body", $secret, true));
if (!hash_equals($expected, $_SERVER['HTTP_WEBHOOK_SIGNATURE'] ?? '') || abs(time() - (int) $time) > 300) {
    http_response_code(401);
    exit('bad signature');
}
send_mail(json_decode($body, true)); // Your work. An exception gives 500, which fails the job.
