//! The cache of current versions never changes what a read returns.

use super::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn reads_agree_with_the_disk_after_every_command(commands in prop::collection::vec(command(), 60)) {
        let dir = tempfile::tempdir().expect("a folder");
        let store = open(dir.path());
        for item in items(&[first_commands(), commands].concat(), 1) {
            store.apply(vec![item]).expect("applies");
            store.checkpoint().expect("writes");
            let archive = store.published();
            for id in (0..6).map(config_id) {
                let stored = archive.config_history(&id, None, 100).expect("reads");
                for version in (1..10).map(Version) {
                    let read = archive.config_revision(&id, version).expect("reads");
                    prop_assert_eq!(read.as_ref(), stored.iter().find(|row| row.version == version));
                }
            }
        }
    }
}
