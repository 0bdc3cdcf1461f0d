"""Evaluates flags with the OFREP provider for Python. check_providers.py describes the output."""
import json
import os
import time

from openfeature import api
from openfeature.contrib.provider.ofrep import OFREPProvider
from openfeature.evaluation_context import EvaluationContext

headers = {"Authorization": f"Bearer {os.environ['GUARDIAN_KEY']}"}
api.set_provider_and_wait(OFREPProvider(os.environ["OFREP_URL"], headers_factory=lambda: headers))
api.set_evaluation_context(EvaluationContext("user-1", {"plan": "pro"}))
flags = api.get_client()

for found in [
    flags.get_boolean_details("switch", False),
    flags.get_integer_details("count", 0),
    flags.get_float_details("ratio", 0.0),
    flags.get_object_details("limits", {}),
    flags.get_string_details("off", "code"),
    flags.get_string_details("absent", "code"),
]:
    value = json.dumps(found.value, separators=(",", ":"))
    print("result", found.flag_key, value, found.reason.value, found.error_code.value if found.error_code else "")
while True:
    found = flags.get_string_details("checkout/banner", "code")
    print("error" if found.error_code == "GENERAL" else "value", found.value, flush=True)
    time.sleep(0.2)
