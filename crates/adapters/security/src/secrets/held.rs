//! Describes the loaded secrets to other members and to operators, by name and fingerprint.

use super::{ClusterKeys, Peppers, SecretFrom, SecretSource, SecretSources, SigningKeys};
use application::ports::{HeldKey, HeldKeyKind, KeyStage};
use aws_lc_rs::hmac;
use domain::Digest;

/// Length of a fingerprint, in hexadecimal digits.
const FINGERPRINT_DIGITS: usize = 16;

/// `sources` are in the order of their age, whichever are in use.
pub(super) fn describe(
    sources: &SecretSources,
    signing: &SigningKeys,
    peppers: &Peppers,
    cluster: &ClusterKeys,
) -> Vec<HeldKey> {
    let mut held = Vec::new();
    for key in signing.all.iter() {
        let stage = stage(&sources.signing_keys, &key.id, &signing.signer().id);
        held.push(
            HeldKey::unnamed(HeldKeyKind::Signing, &fingerprint(key.kid.as_bytes()), stage).named(&key.id),
        );
    }

    for pepper in sources.peppers.iter().filter_map(|source| peppers.get(&source.id)) {
        // Hashes name their pepper, so the same bytes under another name are another pepper. No password has the byte
        // 0xff, which is not UTF-8.
        let tag = hmac::sign(
            &pepper.key,
            &[b"\xffguardian fingerprint v1 ".as_slice(), pepper.id.as_bytes()].concat(),
        );
        let stage = stage(&sources.peppers, &pepper.id, &peppers.newest().id);
        let key = HeldKey::unnamed(HeldKeyKind::Pepper, &fingerprint(tag.as_ref()), stage).named(&pepper.id);
        held.push(HeldKey { reference: pepper.id.clone(), ..key });
    }

    for key in cluster.newest_first() {
        let stage = stage(&sources.cluster_keys, &key.id, &cluster.newest().id);
        let mark = format!("{:08x}", u32::from_be_bytes(key.mark));
        held.push(HeldKey::unnamed(HeldKeyKind::Cluster, &mark, stage).named(&key.id));
    }
    held
}

fn fingerprint(bytes: &[u8]) -> String {
    Digest::of(&[bytes]).to_string().chars().take(FINGERPRINT_DIGITS).collect()
}

/// A secret from the environment has no number, so it is old whenever a file is used instead.
fn stage(sources: &[SecretSource], id: &str, current: &str) -> KeyStage {
    let mut newer = sources.iter().skip_while(|source| source.id != current);
    if id == current {
        KeyStage::Current
    } else if newer.any(|source| source.id == id && matches!(source.from, SecretFrom::File(_))) {
        KeyStage::Next
    } else {
        KeyStage::Old
    }
}
