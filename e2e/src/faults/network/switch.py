"""Connects hosts through a network that this program implements, so that a test can delay, lose and block packets. The
kernel's own functions are not sufficient: few kernels can delay packets (netem), and a pair of veth devices cannot
block only one direction.

Each host is the network namespace at a PATH, and gets one TUN device. This process forwards the packets. It exits when
its standard input closes.

    switch.py SEED HOST ADDRESS PATH [HOST ADDRESS PATH ...]

When all devices exist, the program prints `ready`. Then its standard input accepts these commands. It replies to each
with one line:
    set FROM TO DELAY_MS LOSS_PERCENT      delays and loses packets in this direction
    cut FROM TO                            blocks all packets in this direction
    move HOST ADDRESS                      gives the host another address
    heal                                   removes all faults
    count                                  replies `carried N lost N cut N`
"""
import ctypes
import fcntl
import heapq
import os
import random
import selectors
import socket
import struct
import subprocess
import sys
import time

CLONE_NEWNET = 0x40000000
TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x1001
PACKET_MAX = 2048
READ_AT_ONCE = 64
DELAYED_MAX = 50_000
"""Maximum number of packets that are delayed at the same time. It is higher than the number of packets in the queues of
the devices. Further packets are lost, as in a real network."""

libc = ctypes.CDLL(None, use_errno=True)


def check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def make_device(address, path, home):
    """Creates a TUN device with this address in the network namespace at `path`. Returns its file descriptor."""
    check(libc.setns(os.open(path, os.O_RDONLY), CLONE_NEWNET))
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"das0", IFF_TUN_NO_PI))
    for words in (
        f"addr add {address}/24 dev das0",
        "link set das0 up mtu 1500 txqueuelen 1000",
    ):
        subprocess.run(["ip", *words.split()], check=True)
    check(libc.setns(home, CLONE_NEWNET))
    return device


class Switch:
    def __init__(self, seed, places):
        self.random = random.Random(seed)
        self.rules = {}
        self.delayed = []
        self.seq = 0
        self.counts = {"carried": 0, "lost": 0, "cut": 0}
        self.selector = selectors.DefaultSelector()
        self.devices = {}
        self.names = {}
        self.spaces = {}
        home = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        for name, address, path in places:
            device = make_device(address, path, home)
            packed = socket.inet_aton(address)
            self.names[name] = packed
            self.devices[packed] = device
            self.selector.register(device, selectors.EVENT_READ, packed)
            self.spaces[name] = path
        self.pending = b""
        os.set_blocking(0, False)
        self.selector.register(0, selectors.EVENT_READ, None)
        print("ready", flush=True)

    def run(self):
        while True:
            wait = max(0.0, self.delayed[0][0] - time.monotonic()) if self.delayed else None
            for key, _ in self.selector.select(wait):
                if key.data is not None:
                    self.carry(key.fd, key.data)
                elif not self.listen():
                    return
            now = time.monotonic()
            while self.delayed and self.delayed[0][0] <= now:
                _, _, device, packet = heapq.heappop(self.delayed)
                self.deliver(device, packet)

    def carry(self, device, source):
        for _ in range(READ_AT_ONCE):
            try:
                packet = os.read(device, PACKET_MAX)
            except BlockingIOError:
                return
            target = packet[16:20]
            if packet[0] >> 4 != 4 or target not in self.devices:
                continue
            rule = self.rules.get((source, target))
            if rule is None:
                self.deliver(self.devices[target], packet)
            elif rule == "cut":
                self.counts["cut"] += 1
            elif self.random.random() < rule[1] or len(self.delayed) >= DELAYED_MAX:
                self.counts["lost"] += 1
            elif rule[0] == 0:
                self.deliver(self.devices[target], packet)
            else:
                self.seq += 1
                heapq.heappush(self.delayed, (time.monotonic() + rule[0], self.seq, self.devices[target], packet))

    def deliver(self, device, packet):
        try:
            os.write(device, packet)
            self.counts["carried"] += 1
        except OSError:
            self.counts["lost"] += 1

    def listen(self):
        text = os.read(0, 65536)
        self.pending += text
        while b"\n" in self.pending:
            line, self.pending = self.pending.split(b"\n", 1)
            print(self.perform(line.decode().split()), flush=True)
        return text != b""

    def move(self, name, address):
        for words in ("-4 addr flush dev das0", f"addr add {address}/24 dev das0"):
            subprocess.run(["nsenter", f"--net={self.spaces[name]}", "ip", *words.split()], check=True)
        device = self.devices.pop(self.names[name])
        packed = self.names[name] = socket.inet_aton(address)
        self.devices[packed] = device
        self.selector.modify(device, selectors.EVENT_READ, packed)
        return "done"

    def perform(self, words):
        if words[0] == "move":
            return self.move(words[1], words[2])
        if words[0] == "count":
            return " ".join(f"{name} {value}" for name, value in self.counts.items())
        if words[0] == "heal":
            self.rules.clear()
            return "done"
        pair = self.names[words[1]], self.names[words[2]]
        self.rules[pair] = "cut" if words[0] == "cut" else (float(words[3]) / 1e3, float(words[4]) / 100)
        return "done"


if __name__ == "__main__":
    arguments = sys.argv[2:]
    Switch(int(sys.argv[1]), list(zip(arguments[::3], arguments[1::3], arguments[2::3]))).run()
