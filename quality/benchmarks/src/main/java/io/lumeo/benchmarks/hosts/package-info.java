/// Benchmarks of the management of hosts.
@NullMarked
package io.lumeo.benchmarks.hosts;

import org.jspecify.annotations.NullMarked;
