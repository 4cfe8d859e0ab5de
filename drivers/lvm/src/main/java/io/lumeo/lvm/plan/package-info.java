/// Turns changes into plans, as a pure function of a host's state.
///
/// Start with [LvmPlanner].
package io.lumeo.lvm.plan;
