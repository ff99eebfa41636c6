"""Counts the one-way trips that p2popt spends before its first round and after its last one.

The counts are exact only on a fast line without loss, whose delay is far longer than the computation.
"""

import json
import struct
import time
from pathlib import Path

PCAP_HEADER, RECORD_HEADER = 24, 16
SOURCE_SITE, TCP_FLAGS, SYN = 14, 33, 2  # offsets in a packet, and a flag


def last_arrival(capture: Path) -> float:
    """Return the time at which the last site has sent its first SYN."""
    data, at = capture.read_bytes(), PCAP_HEADER
    first: dict[int, float] = {}
    while at < len(data):
        seconds, microseconds, kept, _ = struct.unpack_from("<4I", data, at)
        packet, at = data[at + RECORD_HEADER : at + RECORD_HEADER + kept], at + RECORD_HEADER + kept
        if packet[TCP_FLAGS] == SYN:
            first.setdefault(packet[SOURCE_SITE], seconds + microseconds / 1e6)
    return max(first.values())


class Stopwatch:
    """Notes when the log of each site announces the rounds, on the clock of the packet capture."""

    def __init__(self, folder: Path, sites: int) -> None:
        self.folder, self.sites = folder, sites
        self.began: dict[int, float] = {}
        self.ended = 0.0

    def look(self) -> None:
        """Call this regularly, until the last site has exited."""
        self.ended = time.monotonic()
        for site in set(range(self.sites)) - set(self.began):
            log = self.folder / f"{site}.log"
            if log.exists() and "the rounds begin" in log.read_text():
                self.began[site] = self.ended

    def count(self, delay: float) -> dict[str, float]:
        """Return the trips until the last site begins its rounds, and from their end until the last one exits."""
        if len(self.began) < self.sites or delay == 0:
            return {}
        seconds = [json.loads((self.folder / f"{site}.json").read_text())["seconds"] for site in range(self.sites)]
        start = max(self.began.values()) - last_arrival(self.folder / "packets.pcap")
        end = self.ended - max(began + seconds[site] for site, began in self.began.items())
        return {"start_trips": round(start / delay, 1), "exit_trips": round(end / delay, 1)}
