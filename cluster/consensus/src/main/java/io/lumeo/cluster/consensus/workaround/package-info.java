/// Workarounds for defects and missing features of Apache Ratis. Each has a test in
/// `RatisDefectsTest` that fails once Ratis no longer needs it.
@NullMarked
package io.lumeo.cluster.consensus.workaround;

import org.jspecify.annotations.NullMarked;
