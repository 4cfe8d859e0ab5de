/// Space accounting.
///
/// Start with [ExtentAccounting].
package io.lumeo.cluster.metadata.space;
