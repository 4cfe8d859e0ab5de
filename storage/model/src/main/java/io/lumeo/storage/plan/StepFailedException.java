package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;

/// Thrown if a step fails with a known result.
public final class StepFailedException extends Exception {
  private static final long serialVersionUID = 1;
  private final StorageException failure;

  public StepFailedException(StorageException failure) {
    super(failure.getMessage(), failure);
    this.failure = failure;
  }

  /// The failure to report to the caller.
  public StorageException failure() {
    return failure;
  }
}
