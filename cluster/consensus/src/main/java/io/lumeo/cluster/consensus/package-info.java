/// The masters' replicated log, based on Apache Ratis. Not a Java module, because Ratis splits
/// packages across JARs.
@NullMarked
package io.lumeo.cluster.consensus;

import org.jspecify.annotations.NullMarked;
