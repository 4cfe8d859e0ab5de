/// The masters' replicated log, based on Apache Ratis. Not a Java module, because Ratis splits
/// packages across JARs.
///
/// Start with [RatisReplicatedLog].
@NullMarked
package io.lumeo.cluster.consensus;

import org.jspecify.annotations.NullMarked;
