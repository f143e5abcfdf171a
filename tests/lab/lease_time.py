"""What an ACK may say of the length of a lease.

A node tells what is left of the lease when its disk was slow, or when the client had to ask again. So a test cannot expect the whole of it, but
no more may be missing than the client has waited.
"""

import time


def is_rest_of(granted_s: int, told_s: int, waited_s: float) -> bool:
    """Times are told in whole seconds: who waited less than half of one hears all that was granted."""
    return 0 <= granted_s - told_s <= waited_s + 0.5


class Asking:
    """Made before a client asks for a lease that it does not have yet."""

    def __init__(self) -> None:
        self.began = time.monotonic()

    def waited_s(self) -> float:
        return time.monotonic() - self.began

    def got(self, told_s: int | str, granted_s: int) -> bool:
        return is_rest_of(granted_s, int(told_s), self.waited_s())
