/// The masters' replicated log, on Apache Ratis. Not a Java module: Ratis splits its packages among
/// its archives.
@NullMarked
package io.lumeo.cluster.consensus;

import org.jspecify.annotations.NullMarked;
