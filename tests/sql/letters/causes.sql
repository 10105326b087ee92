-- Which differences between errors make different causes.
\ir ../helpers.psql
select no_plan();

select is(queen.dlq_cause_v1(error), cause, cause) from (values
    ('HTTP 404: no order 404', 'HTTP 404: no order <*>'),
    ('HTTP 500', 'HTTP 500'),
    ('exit code 3: after 17 ms', 'exit code 3: after <*> ms'),
    ('killed by signal 9', 'killed by signal 9'),
    ('Request failed with status code 502', 'Request failed with status code 502'),
    ('no status 4711', 'no status <*>'),
    ('com.aws.S3Exception: no key a7', 'com.aws.S3Exception: no key <*>'),
    (E'Traceback (most recent call last):\r\n  File "a.py", line 1\r\n    f()\r\nKeyError: 7\r\n', 'KeyError: <*>'),
    (E'exit code 1: Traceback (most recent call last):\n  File "a.py"\nKeyError: 7\n\nDuring handling\n\n'
      'Traceback (most recent call last):\n  File "b.py"\nshop.Declined: card 12\nmore', 'exit code 1: shop.Declined: card <*>'),
    (E'Traceback (most recent call last):\n  File "cut', 'Traceback (most recent call last):'),
    (E'\r\n\n  disk full\nmore', 'disk full'),
    (E'Error: \nInvalid call\n    at f (a.js:1:2)', 'Error: Invalid call'),
    (E'TypeError: \n    at f (a.js:1:2)', 'TypeError:'),
    (E'\nTraceback (most recent call last):\n  File "a.py"\nOSError: \n\nno route', 'OSError: no route'),
    (E'Error: [\n  {\n    "code": "too_big",\n    "path": [\n      "age",\n      0\n    ]\n  }\n]\n    at f (a.js:1:2)',
     'Error: [{"code": "too_big","path": ["age",<*>]}]'),
    (E'{\r\n\t"error": "no stock"\r\n}', '{"error": "no stock"}'),
    (E'Invalid order:\n{\n  "total": "missing"\n}', 'Invalid order: {"total": "missing"}'),
    (E'HTTP 400: {\n  "field": "na', 'HTTP 400: {"field": "na'),
    (E'Traceback (most recent call last):\n  File "a.py"\n    f({\n  File "b.py"\n    x = [\nValueError: {\n  "a": null\n}', 'ValueError: {"a": null}'),
    (E'SyntaxError: Unexpected token {\n    at f (a.js:1:2)', 'SyntaxError: Unexpected token {'),
    (null, '(no reason)')) as v (error, cause);

select * from finish();
