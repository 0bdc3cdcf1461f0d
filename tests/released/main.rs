//! Data that released programs wrote opens whole in this program. See README.md in this folder.

mod archive;
mod area;
mod compare;
mod format_3;
mod format_4;
mod format_5;
mod format_6;
mod format_7;
mod increments;
mod keys;
mod migrated;
mod node;
mod opening;
mod receiver;
mod users;
mod writes;
