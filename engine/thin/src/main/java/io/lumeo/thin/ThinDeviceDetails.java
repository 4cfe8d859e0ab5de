package io.lumeo.thin;

/// A thin device's entry in the device details tree.
///
/// @param transactionId the pool's transaction id when the device was created
/// @param creationTime the snapshot time when it was created
/// @param snapshotTime the snapshot time when it last took part in a snapshot
public record ThinDeviceDetails(
    ThinDeviceId id, long mappedBlocks, long transactionId, int creationTime, int snapshotTime) {}
