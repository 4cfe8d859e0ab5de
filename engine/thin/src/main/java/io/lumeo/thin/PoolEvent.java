package io.lumeo.thin;

/// An event that a pool raises for operators.
public sealed interface PoolEvent {
  /// Free data blocks fell to the low-water mark; raised once per crossing.
  record DataLow(long freeBlocks, long lowWaterBlocks) implements PoolEvent {}

  /// The metadata blocks available for updates (fewer than the free blocks) fell to the metadata
  /// low-water mark. Raised once per crossing, and always before an update is rejected.
  record MetadataLow(long blocksLeft, long lowWaterBlocks) implements PoolEvent {}

  /// The pool's mode changed; `reason` is one line.
  record ModeChanged(PoolMode from, PoolMode to, String reason) implements PoolEvent {}

  /// The data device grew.
  record DataExtended(long fromBlocks, long toBlocks) implements PoolEvent {}

  /// The metadata device grew.
  record MetadataExtended(long fromBlocks, long toBlocks) implements PoolEvent {}

  /// An automatic extension failed.
  record ExtensionFailed(String reason) implements PoolEvent {}
}
