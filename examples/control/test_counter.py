from typing import Callable
import pytest
import counter


@pytest.mark.parametrize("increment", [counter.naive, counter.idempotent])
def test_lost_response(quorate: Callable[[str], str], increment: Callable[[str], None]) -> None:
    quorate("lose-response")
    increment(increment.__name__)
    assert counter.read(increment.__name__) == 1
