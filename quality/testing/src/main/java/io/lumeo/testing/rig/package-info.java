/// Real kernels, servers and tools for integration tests.
package io.lumeo.testing.rig;
