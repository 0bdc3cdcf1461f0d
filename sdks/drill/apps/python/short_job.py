"""A scheduled job, which reads the config and ends after two seconds."""
import time

from configs import guardian, limits

with guardian.job():
    time.sleep(2)
    print(limits.get().label)
