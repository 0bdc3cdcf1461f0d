"""Callbacks that are asynchronous or call the SDK, and the optional integrations."""

import asyncio
import functools
import queue
import unittest

from openfeature import api
from openfeature.event import ProviderEvent
from pydantic import Field, PositiveInt, ValidationError
from pydantic_settings import BaseSettings
from support import PATIENCE_SECONDS

from guardian_config import ConfigError, FakeGuardian, open_guardian
from guardian_config.flags import GuardianProvider
from guardian_config.pydantic_settings import GuardianSettingsSource


async def refuse(value=None):
    raise ValueError("from the loop")


class AsyncCallable:
    async def __call__(self):
        pass


class Client(unittest.TestCase):
    def setUp(self):
        self.guardian = FakeGuardian({"k": 1, "db": {"host": "a", "poolSize": 3, "unknown": 1}})
        self.binding = self.guardian.bind("k", int)

    def check_refusal(self, callback, words):
        self.binding.on_change(callback)
        self.assertRaisesRegex(ConfigError, words, self.guardian.set, "k", 2)
        self.assertEqual(self.binding.get(), 1)
        self.assertIn(words, self.guardian.status().rejected_keys["k"])

    def test_coroutine_functions_are_refused_at_once(self):
        for function in (refuse, functools.partial(refuse), AsyncCallable()):
            self.assertRaisesRegex(TypeError, "plain function", self.binding.on_change, function)
            self.assertRaisesRegex(TypeError, "plain function", self.guardian.bind, "k", function)
            self.assertRaisesRegex(TypeError, "plain function", open_guardian, health=function)

    def test_a_hidden_coroutine_refuses_the_change(self):
        self.check_refusal(lambda value: refuse(value), "plain function")

    def test_a_callback_can_use_the_event_loop(self):
        async def main():
            loop = asyncio.get_running_loop()
            await asyncio.to_thread(
                self.check_refusal, lambda _: asyncio.run_coroutine_threadsafe(refuse(), loop).result(), "from the loop"
            )

        asyncio.run(main())

    def test_a_bug_in_a_callback_names_its_place(self):
        self.check_refusal(lambda _: {}["pool"], "KeyError: 'pool', at test_client.py:")

    def test_a_callback_can_reject(self):
        self.check_refusal(lambda _: self.guardian.reject("too many"), "too many")

    def test_a_bind_in_a_callback_is_an_error_and_no_deadlock(self):
        self.check_refusal(lambda _: self.guardian.bind("db", dict), "cannot bind")

    def test_a_callback_that_is_registered_during_a_change_gets_it(self):
        seen = []
        self.binding.on_change(lambda _: self.binding.on_change(seen.append))
        before = self.guardian.snapshot()
        self.guardian.set("k", 2)
        self.assertEqual((seen, before[self.binding]), ([2], 1))

    def test_settings_come_from_a_config(self):
        class Database(BaseSettings):
            host: str
            pool_size: int = Field(alias="poolSize")

            @classmethod
            def settings_customise_sources(cls, settings_cls, init_settings, **others):
                return init_settings, GuardianSettingsSource(settings_cls, self.guardian, "db")

        self.assertEqual(Database(host="b").model_dump(), {"host": "b", "pool_size": 3})
        self.assertRaisesRegex(ConfigError, "missing", GuardianSettingsSource, Database, self.guardian, "none")

    def test_the_settings_class_validates_changes_with_its_other_sources(self):
        class Database(BaseSettings):
            user: str
            pool_size: PositiveInt = Field(alias="poolSize")

            @classmethod
            def settings_customise_sources(cls, settings_cls, init_settings, **others):
                return GuardianSettingsSource(settings_cls, self.guardian, "db"), init_settings

        self.assertRaises(ValidationError, Database)
        self.assertEqual(Database(user="u").pool_size, 3)
        self.assertRaisesRegex(ConfigError, "greater than 0", self.guardian.set, "db", {"poolSize": -1})
        self.assertRaisesRegex(ConfigError, "required", self.guardian.set, "db", {})
        self.guardian.set("db", {"poolSize": 4})
        self.assertEqual(self.guardian._engine.report()["needs_restart"], ["db"])

    def test_an_async_job_lasts_until_its_coroutine_ends(self):
        self.assertRaisesRegex(ValueError, "from the loop", asyncio.run, self.guardian.job()(refuse)())
        cancelled = asyncio.wait_for(self.guardian.job()(asyncio.sleep)(600), 0.01)
        self.assertRaises(asyncio.TimeoutError, asyncio.run, cancelled)
        self.assertEqual(self.guardian._source.signals.counts(), {"job": {"total": 1, "bad": 1}})
        self.assertFalse(self.guardian._source.work.open)

    def test_the_provider_tells_of_a_change(self):
        self.addCleanup(api.shutdown)
        api.set_provider_and_wait(GuardianProvider(self.guardian))
        client, events = api.get_client(), queue.Queue()
        client.add_handler(ProviderEvent.PROVIDER_CONFIGURATION_CHANGED, events.put)
        self.assertEqual(client.get_integer_value("k", 0), 1)
        self.guardian.set("k", 2)
        self.assertEqual(events.get(timeout=PATIENCE_SECONDS).flags_changed, ["k"])
        self.assertEqual(client.get_integer_value("k", 0), 2)
