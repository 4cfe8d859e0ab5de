/// Turns changes into plans, as a pure function of a host's state.
package io.lumeo.lvm.plan;
