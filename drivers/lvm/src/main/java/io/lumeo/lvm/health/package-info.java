/// Health checks of a host's devices, groups, pools and volumes.
///
/// Start with [LvmHealthCheck].
package io.lumeo.lvm.health;
