"""What a client remembers belongs to a token, and is bounded."""

import base64
import json
import unittest

from queen_jobs._client.memory import Memory


def jwt(**claims):
    encoded = base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip("=")
    return f"Bearer header.{encoded}.signature"


class Remembering(unittest.TestCase):
    def test_a_renewed_token_keeps_its_section(self):
        memory = Memory()
        memory.section_of_token(jwt(tenant="a", exp=1))["mail"] = "known"
        self.assertEqual(memory.section_of_token(jwt(tenant="a", exp=2)).get("mail"), "known")
        for other in jwt(tenant="b", exp=1), "opaque", "not.a.jwt", "a.MQ.b", "":
            self.assertIsNone(memory.section_of_token(other).get("mail"))

    def test_all_tokens_share_one_bound(self):
        memory = Memory()
        for number in range(10_000):
            memory.section_of_token(str(number))["mail"] = number
            memory["busy"] = True
        oldest = [memory.section_of_token(token).get("mail") for token in "01"]
        self.assertEqual((oldest, memory.get("busy")), ([None, 1], True))
