/// The commands that apply only to LVM: volume groups, thin pools, classic snapshots and
/// maintenance.
///
/// Start with [LvmCommands].
package io.lumeo.cli.lvm;
