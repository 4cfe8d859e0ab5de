/// Warms up systems, measures them alternately, and compares the results.
@NullMarked
package io.lumeo.benchmarks.measurement;

import org.jspecify.annotations.NullMarked;
