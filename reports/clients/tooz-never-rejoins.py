"""Joins a group of tooz with an automatic heartbeat, and prints whether that is alive and how often it has beaten."""
import importlib
import logging
import time

logging.basicConfig(level=logging.WARNING)
tooz = importlib.import_module("tooz.coordination")  # it has no type annotations

coordinator = tooz.get_coordinator("etcd3://127.0.0.1:2379?timeout=10", b"worker")
coordinator.start(start_heart=True)
coordinator.join_group_create(b"workers")
while True:
    print(f"heart alive: {coordinator.heart.is_alive()}, beats: {coordinator.heart.beats}", flush=True)
    time.sleep(1)
