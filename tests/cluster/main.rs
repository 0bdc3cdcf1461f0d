//! Fault tests: real processes are killed, paused, isolated, or started with a foreign disk or certificate,
//! while clients write and read and record the results.

mod audit_retention;
mod backup;
mod canary;
mod certificates;
mod changes;
mod chaos;
mod contention;
mod crash;
mod disk_full;
mod foreign;
mod identity_connections;
mod identity_outage;
mod identity_restore;
mod incarnations;
mod jobs;
mod layer_race;
mod ledger;
mod load;
mod lost_majority;
mod members;
mod minority;
mod power_loss;
mod regression;
mod retention;
mod rolling_restart;
mod rollouts;
mod schema_race;
mod secret_keys;
mod snapshot;
mod starvation;
mod state_stream;
mod stopping;
mod traces;
mod watch;
mod webhooks;
