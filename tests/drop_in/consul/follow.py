"""Follows one key with py-consul, and prints each value. It reads CONSUL_HTTP_ADDR and CONSUL_HTTP_TOKEN.

    python3 follow.py KEY
"""
import sys
import time

import consul
import requests

client, index = consul.Consul(), None
while True:
    try:
        index, entry = client.kv.get(sys.argv[1], index=index)
        print("value", entry["Value"].decode() if entry else "", flush=True)
    except (consul.ConsulException, requests.RequestException) as error:
        print("error:", error, file=sys.stderr, flush=True)
        time.sleep(0.2)
