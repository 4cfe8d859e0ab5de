/// Reed-Solomon erasure coding, by ISA-L or in Java, and reads of erasure-coded extents.
///
/// Start with [ReedSolomonCodec] and [StripeReader]. See `docs/design/cluster-erasure.md`.
package io.lumeo.cluster.erasure;
