"""The operator `fractional`: which bucket a user, or another subject, falls into."""

from bisect import bisect_right
from collections.abc import Callable
from typing import Any

from .hashing import hash_value, user_hasher
from .values import Context, Rule, rule_value, targeting_key

#: The maximum of the sum of weights.
WEIGHT_MAX = 2**31 - 1


def split_by_user(flag_key: str, buckets: list[Any]) -> Rule:
    """Prepare a split whose operands are constant buckets."""
    hash_user, choose = user_hasher(flag_key), _chooser(buckets)
    return lambda context: choose(hash_user(user)) if (user := targeting_key(context)) else None


def split_by_subject(flag_key: str, subject: Rule, buckets: list[Any]) -> Rule:
    """Prepare a split whose operands are a subject and constant buckets."""
    choose, split = _chooser(buckets), splitter(flag_key)

    def evaluate(context: Context) -> Any:
        value = subject(context)
        if type(value) is list:  # It counts as one more bucket.
            return split(context, [value, *buckets])
        return None if value is None else choose(hash_value(value))

    return evaluate


def splitter(flag_key: str) -> Callable[[Context, list[Any]], Any]:
    """Prepare a split whose operands are known only in each evaluation."""
    hash_user = user_hasher(flag_key)

    def split(context: Context, operands: list[Any]) -> Any:
        if not operands or operands[0] is None:
            return None
        if type(operands[0]) is not list:
            return _chooser(operands[1:])(hash_value(operands[0]))
        return _chooser(operands)(hash_user(user)) if (user := targeting_key(context)) else None

    return split


def _chooser(buckets: list[Any]) -> Callable[[int], Any]:
    """Give the result for a hash. It is None if a bucket is malformed, or all weights are zero."""
    results, ends, total = [], [], 0
    for bucket in buckets:
        if type(bucket) is not list or not bucket:
            return _no_bucket
        result, weight = rule_value(bucket[0]), rule_value(bucket[1]) if len(bucket) > 1 else None
        if weight is None:
            weight = 1.0
        if type(result) in (list, dict) or type(weight) is not float or not weight.is_integer() or weight < -(2**63):
            return _no_bucket
        # A weight that is computed from the time is negative before its rollout begins.
        total += max(int(weight), 0)
        results.append(result)
        ends.append(total)
    if not 0 < total <= WEIGHT_MAX:
        return _no_bucket
    return lambda hashed: results[bisect_right(ends, hashed * total >> 32)]


def _no_bucket(hashed: int) -> None:
    return None
