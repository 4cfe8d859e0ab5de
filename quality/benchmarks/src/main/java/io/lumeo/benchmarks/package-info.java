/// Benchmarks that compare Lumeo with peer systems in interleaved runs.
@NullMarked
package io.lumeo.benchmarks;

import org.jspecify.annotations.NullMarked;
