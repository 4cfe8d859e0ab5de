package io.lumeo.service;

/// The kind of work that reports progress.
public enum ProgressActivity {
  /// Counts steps or blocks.
  STEPS,
  /// Counts bytes.
  TRANSFER,
  /// Counts bytes, and can take hours.
  MIGRATION
}
