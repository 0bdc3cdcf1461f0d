//! Histories of clients, a checker for them, and the clients that produce them.
//!
//! - Clients use a [`Caller`] that the driver provides: sockets of real processes or of a simulated network.
//! - This crate starts no task, reads no clock and has no random source of its own, so equal seeds under an
//!   equal scheduler give equal histories.
//! - [`check()`] compares the history that clients recorded with the one that the cluster reports, [`Truth`]. It needs
//!   no search, because the cluster assigns one global revision to every change.

mod answer;
mod audit_chain;
mod check;
mod client;
mod document;
mod event;
mod event_text;
mod layers;
mod operation;
mod plan;
mod prepare;
mod recorder;
mod reviews;
mod truth;
mod watcher;
mod wire;

pub use audit_chain::complete;
pub use check::{Report, Rule, Violation, check, check_watcher};
pub use client::{Client, Focus, Step};
pub use document::{digest, schema_body};
pub use event::{Event, Meta, Outcome, Page, ReturnedVersion};
pub use layers::{
    LayerClient, LayerHistory, LayerRead, LayerResults, check_layer_watcher, check_layers, layer_history,
    layer_scene, prepare_layers,
};
pub use operation::{Bind, Document, Freshness, Operation, Part, Precondition, SchemaRef};
pub use plan::{Key, OTHER, Plan, Scene, SchemaStart};
pub use prepare::prepare;
pub use recorder::{Counts, Recorder};
pub use reviews::{
    FreezeSpan, REVIEW_ADMINS, REVIEW_KEY_CREATOR, REVIEW_PROJECT, REVIEW_TREE, ReviewCase, ReviewEdit,
    ReviewIntent, ReviewModel, ReviewRoute, ReviewRules,
};
pub use truth::{Audit, Content, Pruning, SchemaVersion, Truth, Version, is_pruned, truth};
pub use watcher::{WatchRecord, WatchedVersion, Watcher};
pub use wire::{CallError, Caller, Request, Response};
