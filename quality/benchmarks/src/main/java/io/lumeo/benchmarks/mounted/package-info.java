/// File system workloads on a mounted volume.
@NullMarked
package io.lumeo.benchmarks.mounted;

import org.jspecify.annotations.NullMarked;
