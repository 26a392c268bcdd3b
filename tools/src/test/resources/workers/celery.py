"""The worker and the producer of JobFramework."""
import random
import sys
import time

from kombu.exceptions import OperationalError
from redis import RedisError
from settings import app


@app.task(name="job")
def job(number):
    time.sleep(random.random() * 0.2)
    with open("finished", "a") as finished:
        finished.write(number + "\n")


def restore_prefetched_jobs():
    """Does now what the worker does after the visibility timeout."""
    with app.connection_for_write(transport_options={"visibility_timeout": 3, "unacked_mutex_key": "restoring"}) as connection:
        connection.default_channel.qos.restore_visible(num=100)


if __name__ == "__main__":
    for line in sys.stdin:
        accepted = []
        try:
            for number in line.split():
                job.delay(number)
                accepted.append(number)
            if not accepted:
                restore_prefetched_jobs()
        except (OperationalError, RedisError, AttributeError) as error:
            print(repr(error), file=sys.stderr)
        print(*accepted, flush=True)
