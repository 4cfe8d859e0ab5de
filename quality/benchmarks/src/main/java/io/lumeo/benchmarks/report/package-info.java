/// Renders `docs/benchmarks.md` and its chart.
@NullMarked
package io.lumeo.benchmarks.report;

import org.jspecify.annotations.NullMarked;
