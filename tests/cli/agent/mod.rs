//! `guardian agent` as a real process: files, the local API, and every kind of fault between Guardian, the agent and the
//! disk.

mod access_logs;
mod candidates;
mod certificates;
mod config_maps;
mod daemon;
mod files;
mod fleet;
mod groups;
mod health;
mod instances;
mod kills;
pub mod link;
mod local_api;
mod machine;
mod outages;
mod paths;
mod pods;
mod rejections;
mod reloads;
mod restores;
mod secrets;
mod settings;
mod supervised;
mod vitals;
mod workloads;
