"""sentinel-jobs.py redis-py|celery PORT,PORT,...: adds jobs to the list with the client's name, at the server that the Sentinels name.

sentinel-jobs.py replica PORT,PORT,...: redis-py reads `key` at a replica.
"""
import os
import queue
import sys
import threading
import time

ports = [int(port) for port in sys.argv[2].split(",")]


def end_with_input():
    sys.stdin.read()
    os._exit(0)


def repeat(unit):
    done = 0
    while True:
        try:
            unit(f"job-{done + 1}.")
            done += 1
            os.write(1, b"done\n")
        except Exception as error:
            os.write(1, f"error {error!r}\n".encode())
        time.sleep(0.02)


def redis_py():
    from redis.sentinel import Sentinel

    server = Sentinel([("127.0.0.1", port) for port in ports], socket_timeout=2).master_for("mymaster")
    repeat(lambda job: server.rpush("redis-py", job))


def replica():
    from redis.sentinel import Sentinel

    server = Sentinel([("127.0.0.1", port) for port in ports], socket_timeout=2).slave_for("mymaster")

    def unit(_):
        if server.role()[0] != b"slave":
            # while the list of replicas is empty, redis-py connects to the primary, and stays there
            server.connection_pool.disconnect()
            raise RuntimeError("no replica")
        assert server.get("key") == b"value"

    repeat(unit)


def celery():
    """A worker in this process also runs a job in each unit."""
    from celery import Celery

    app = Celery(broker=";".join(f"sentinel://127.0.0.1:{port}" for port in ports))
    app.conf.update(broker_transport_options={"master_name": "mymaster", "socket_timeout": 2}, task_default_queue="live")
    ran = queue.Queue()

    @app.task(name="run")
    def task(job):
        ran.put(job)

    def unit(job):
        task.apply_async([job], queue="celery")
        task.delay(job)
        while ran.get(timeout=10) != job:
            pass

    threading.Thread(target=repeat, args=[unit]).start()
    app.Worker(queues=["live"], pool="solo", quiet=True, without_mingle=True, without_gossip=True, without_heartbeat=True).start()


threading.Thread(target=end_with_input).start()
{"redis-py": redis_py, "replica": replica, "celery": celery}[sys.argv[1]]()
