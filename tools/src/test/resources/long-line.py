"""A long line between two network devices that this program creates: it passes each packet after a delay, at a limited speed.

  long-line.py DEVICE DEVICE DELAY_MS BYTES_PER_SECOND

It prints a line when the devices exist. The line is cut at first, because a device that is not up yet refuses packets. Each line on its
standard input cuts the line or repairs it, and is confirmed with a line. It ends with its input. Not every kernel has netem, which would do the same.
"""
import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_HEADER = 0x1001
PACKET_BYTES_MAX = 65536
# The line drops a packet that would have to wait for longer, as a router does.
QUEUE_SECONDS_MAX = 0.1


def device(name):
    descriptor = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_WITHOUT_HEADER))
    return descriptor


def main(one, other, delay_ms, bytes_per_second):
    ends = [device(one), device(other)]
    opposite = dict(zip(ends, reversed(ends)))
    under_way = {end: collections.deque() for end in ends}
    free_at = dict.fromkeys(ends, 0)
    cut = True
    print("ready", flush=True)
    while True:
        due = [packets[0][0] for packets in under_way.values() if packets]
        readable, _, _ = select.select([sys.stdin, *ends], [], [], max(0, min(due) - time.monotonic()) if due else None)
        now = time.monotonic()
        for source in readable:
            if source is sys.stdin:
                order = sys.stdin.readline()
                if not order:
                    return
                cut = order.strip() == "cut"
                print("done", flush=True)
                continue
            packet = os.read(source, PACKET_BYTES_MAX)
            if not cut and free_at[source] - now < QUEUE_SECONDS_MAX:
                free_at[source] = max(now, free_at[source]) + len(packet) / int(bytes_per_second)
                under_way[source].append((free_at[source] + int(delay_ms) / 1000, packet))
        for source, packets in under_way.items():
            while packets and packets[0][0] <= now:
                os.write(opposite[source], packets.popleft()[1])


if __name__ == "__main__":
    main(*sys.argv[1:])
