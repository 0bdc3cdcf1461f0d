"""Polls with config-client. The argument is the URL; the API key is in the environment."""
import os
import sys
import time

from config import ConfigClient

client = ConfigClient(address=sys.argv[1], app_name="web", profile="prod", fail_fast=False)
while True:
    try:
        client.get_config(auth=("web", os.environ["API_KEY"]), timeout=30)
        print(f"value {client.get('shop.greeting')}{client.get('shop.debug')}", flush=True)
    except ConnectionError as error:
        print(f"failure {error}", flush=True)
    time.sleep(0.1)
