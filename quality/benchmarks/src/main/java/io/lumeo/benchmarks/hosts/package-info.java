/// Host management benchmarks.
@NullMarked
package io.lumeo.benchmarks.hosts;

import org.jspecify.annotations.NullMarked;
