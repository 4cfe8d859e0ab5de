/// The driver for LVM on a local or remote host. Its inventory, planning and execution are in the
/// subpackages.
///
/// Start with [LvmStorageSystem].
package io.lumeo.lvm;
