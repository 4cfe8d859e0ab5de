/// Benchmarks of a pool on disks that are slower than memory.
@NullMarked
package io.lumeo.benchmarks.disk;

import org.jspecify.annotations.NullMarked;
