/// Erasure-coded stripes.
///
/// Start with [StripeCommandHandler].
package io.lumeo.cluster.metadata.stripes;
