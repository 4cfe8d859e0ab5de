package io.lumeo.cluster.metadata;

/// The provisioning type of an extent, in increasing order of reservation.
public enum ExtentProvisioningType {
  THIN,
  THICK,
  /// Thick, and in the performance tier.
  PINNED
}
