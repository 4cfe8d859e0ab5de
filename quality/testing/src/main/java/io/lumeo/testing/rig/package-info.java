/// Real kernels, servers and tools for integration tests.
///
/// Start with [UserModeLinuxGuest].
package io.lumeo.testing.rig;
