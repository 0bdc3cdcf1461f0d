"""The hash of a split: the 32-bit MurmurHash3 of deterministic CBOR (RFC 8949 section 4.2.1).

It must never change, because any change moves users between variants.
"""

import contextlib
import math
import struct
from collections.abc import Callable
from typing import Any

from .values import rule_value, wrong_type

#: The major types of CBOR.
UNSIGNED, NEGATIVE, TEXT, ARRAY, MAP = 0x00, 0x20, 0x60, 0x80, 0xA0
SIMPLE_VALUES = {False: b"\xf4", True: b"\xf5", None: b"\xf6"}
#: The readers of up to so many words are made beforehand.
SHORT_WORDS = 32
WORD_READERS = tuple(struct.Struct(f"<{count}I").unpack_from for count in range(SHORT_WORDS))


def hash_value(value: Any) -> int:
    return _murmur3(_encode(value), 0, 0)


def user_hasher(flag_key: str) -> Callable[[str], int]:
    """Prepare the hash of `[flag_key, user]`, of which only the bytes from the last whole word on differ."""
    prefix = _head(ARRAY, 2) + _encode(flag_key)
    mixed_bytes = len(prefix) & ~3
    state, rest = _mix(0, prefix), prefix[mixed_bytes:]

    def hash_user(user: str) -> int:
        encoded = user.encode()
        return _murmur3(rest + _head(TEXT, len(encoded)) + encoded, state, mixed_bytes)

    return hash_user


def _encode(value: Any) -> bytes:
    if type(value) is str:
        encoded = value.encode()
        return _head(TEXT, len(encoded)) + encoded
    if type(value) is float:
        return _encode_number(value)
    if value is None or type(value) is bool:
        return SIMPLE_VALUES[value]
    if type(value) is list:
        return _head(ARRAY, len(value)) + b"".join(_encode(rule_value(item)) for item in value)
    if type(value) is dict:
        members = (_encode(rule_value(name)) + _encode(rule_value(member)) for name, member in value.items())
        return _head(MAP, len(value)) + b"".join(sorted(members))
    raise wrong_type("a JSON value to split by", value)


def _encode_number(value: float) -> bytes:
    """A whole number is an integer, and any other has the shortest form that is exact."""
    if value.is_integer() and -(2**63) <= value < 2**64:
        return _head(UNSIGNED, int(value)) if value >= 0 else _head(NEGATIVE, -1 - int(value))
    if math.isnan(value):
        return b"\xf9\x7e\x00"
    for mark, form in ((b"\xf9", ">e"), (b"\xfa", ">f")):
        with contextlib.suppress(OverflowError):
            packed = struct.pack(form, value)
            if struct.unpack(form, packed)[0] == value:
                return mark + packed
    return b"\xfb" + struct.pack(">d", value)


def _head(major_type: int, argument: int) -> bytes:
    if argument < 24:
        return (major_type | argument).to_bytes()
    width = 0 if argument < 2**8 else 1 if argument < 2**16 else 2 if argument < 2**32 else 3
    return (major_type | 24 + width).to_bytes() + argument.to_bytes(1 << width)


def _mix(state: int, data: bytes) -> int:
    """Mix the whole words in. A rotation leaves bits above the 32nd, which the mask after the product removes."""
    count = len(data) >> 2
    for word in WORD_READERS[count](data) if count < SHORT_WORDS else struct.unpack_from(f"<{count}I", data):
        word = word * 0xCC9E2D51 & 0xFFFFFFFF
        state ^= (word << 15 | word >> 17) * 0x1B873593 & 0xFFFFFFFF
        state = (state << 13 | state >> 19) * 5 + 0xE6546B64 & 0xFFFFFFFF
    return state


def _murmur3(data: bytes, state: int, mixed_bytes: int) -> int:
    """Finish a hash with the seed 0, whose state has `mixed_bytes` before the data."""
    state = _mix(state, data)
    if tail_bytes := len(data) & 3:
        word = int.from_bytes(data[-tail_bytes:], "little") * 0xCC9E2D51 & 0xFFFFFFFF
        state ^= (word << 15 | word >> 17) * 0x1B873593 & 0xFFFFFFFF
    state ^= mixed_bytes + len(data)
    state = (state ^ state >> 16) * 0x85EBCA6B & 0xFFFFFFFF
    state = (state ^ state >> 13) * 0xC2B2AE35 & 0xFFFFFFFF
    return state ^ state >> 16
