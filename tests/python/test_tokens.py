import time
from unittest.mock import AsyncMock, Mock, patch

from case import IS_ASYNC, ClientCase
from servers import Gateway
from streamld import sign_token, stream_name

SECRET = "correct-horse-battery-staple-0123456789"


class Tokens(ClientCase):
    @classmethod
    def setUpClass(cls):
        cls.gateway = Gateway(secret=SECRET.encode())
        cls.addClassCleanup(cls.gateway.close)

    def test_a_key_file_is_read_as_the_gateway_reads_it(self):
        for content in f"\ufeff{SECRET}\r\n".encode(), f" {SECRET} \n".encode(), bytes(range(200, 231)) + b"\n":
            with self.subTest(content):
                gateway = self.closing(Gateway(secret=content))
                self.connect(gateway, token=sign_token(gateway.path / "jwt.key", publish="a")).publish("a", 1)
        self.assertRaisesRegex(ValueError, "32 bytes", sign_token, "jwt.key")
        self.assertRaisesRegex(ValueError, "PEM", sign_token, f"-----BEGIN PRIVATE KEY-----\n{SECRET}")

    def test_a_token_grants_only_what_it_lists(self):
        token = sign_token(f"\ufeff{SECRET}\n", subject="é", subscribe=stream_name("user.{id}.*", id="*.%é"))
        client = self.connect(self.gateway, token=f"{token}\r\n")
        inbox = "user.%2A%2E%25é.inbox"
        client.subscribe(inbox)
        for method, *arguments in ("subscribe", "user.bob.inbox"), ("publish", inbox, 1), ("consume", inbox, "c"):
            with self.fails_with("forbidden"):
                getattr(client, method)(*arguments)

    def test_the_function_is_called_again_after_a_401_or_its_own_failure(self):
        results = ["revoked", OSError(), sign_token(SECRET, publish="a")]
        function = (AsyncMock if IS_ASYNC else Mock)(side_effect=results)
        client = self.connect(self.gateway, token=function)
        client.publish("a", 1)
        client.publish("a", 2)
        self.assertEqual(function.call_count, 3)

    def test_a_jwt_is_renewed_before_it_expires(self):
        function = Mock(return_value=sign_token(SECRET, publish="a", expires_in=300))
        client = self.connect(self.gateway, token=function)
        client.publish("a", 1)
        with patch("time.time", return_value=time.time() + 280):
            client.publish("a", 2)
        self.assertEqual(function.call_count, 2)

    def test_a_token_that_stays_invalid_is_an_error(self):
        for token in "wrong", lambda: "wrong":
            with self.fails_with("unauthorized"):
                self.connect(self.gateway, token=token).subscribe("a")
