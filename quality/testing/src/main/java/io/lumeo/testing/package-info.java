/// Test support: seeded tests, and simulated disks, clocks, networks and storage systems.
///
/// Start with [SeededTest], [CrashingDisk] or [InMemoryStorageSystem]. See
/// `docs/design/testing.md`.
package io.lumeo.testing;
