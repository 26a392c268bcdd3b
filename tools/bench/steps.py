"""The requests of workloads.py as bytes."""
import random
import re
import shlex

FIRST_NUMBER = 10 ** 11
NUMBER = re.compile(r"KEY(?!S)|ANY|STEP|DIGITS")
PING, PONG = b"*1\r\n$4\r\nPING\r\n", b"+PONG\r\n"
WAIT = b"*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n"


def encode(words):
    """A request, with %d for each number."""
    lengths = [len(NUMBER.sub(str(FIRST_NUMBER), word)) for word in words]
    return f"*{len(words)}\r\n" + "".join(f"${length}\r\n{NUMBER.sub('%d', word)}\r\n" for length, word in zip(lengths, words))


class Steps:
    """Turns the requests of a step into bytes, with other numbers each time."""

    def __init__(self, text, keys):
        requests = [shlex.split(request) if "'" in request else request.split() for request in text.split(" ; ")]
        self.template = "".join(map(encode, requests)).encode()
        self.is_one_request = len(requests) == 1
        self.numbers = NUMBER.findall(text)
        self.keys = range(FIRST_NUMBER, FIRST_NUMBER + keys)
        self.next = FIRST_NUMBER

    def take(self, count, keys=None):
        shared = {"KEY": keys or random.choices(self.keys, k=count), "STEP": range(self.next, self.next + count)}
        self.next += count
        ranges = {"ANY": self.keys, "DIGITS": range(FIRST_NUMBER, 10 * FIRST_NUMBER)}
        columns = [shared.get(number) or random.choices(ranges[number], k=count) for number in self.numbers]
        return [self.template % numbers for numbers in zip(*columns)] if columns else [self.template] * count

    def batches(self, count, pipeline, keys=None):
        """What a client sends at once. A PING ends several requests, so that the client need not parse their replies."""
        steps = self.take(count, keys)
        if pipeline == 1 and self.is_one_request:
            return steps
        return [b"".join(steps[first:first + pipeline]) + PING for first in range(0, count, pipeline)]


class Mix(Steps):
    """Draws each step from a list."""

    def __init__(self, texts, keys):
        self.kinds = [Steps(text, keys) for text in texts]
        self.is_one_request = all(kind.is_one_request for kind in self.kinds)

    def take(self, count, keys=None):
        steps = [step for kind in self.kinds for step in kind.take(count // len(self.kinds) + 1)]
        random.shuffle(steps)
        return steps[:count]


def steps_of(row):
    return (Mix if isinstance(row.step, list) else Steps)(row.step, row.keys)
