/// Runs that change storage: snapshots, retention, verification, growth, trim and manual
/// operations. Each turns a pure decision into audited changes.
///
/// Start with [SnapshotScheduler].
@NullMarked
package io.lumeo.agent.runs;

import org.jspecify.annotations.NullMarked;
