/// Runs the steps of plans, and keeps backups of LVM's metadata.
///
/// Start with [LvmStepRunner].
package io.lumeo.lvm.execution;
