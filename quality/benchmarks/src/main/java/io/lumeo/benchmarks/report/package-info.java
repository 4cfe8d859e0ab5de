/// Renders `docs/benchmarks.md`, its charts, and the READMEs' headline figures.
@NullMarked
package io.lumeo.benchmarks.report;

import org.jspecify.annotations.NullMarked;
