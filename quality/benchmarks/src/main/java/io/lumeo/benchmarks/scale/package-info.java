/// Measures how a master scales with its metadata and with the number of datanodes.
@NullMarked
package io.lumeo.benchmarks.scale;

import org.jspecify.annotations.NullMarked;
