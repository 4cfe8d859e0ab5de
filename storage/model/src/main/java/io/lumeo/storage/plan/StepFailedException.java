package io.lumeo.storage.plan;

import io.lumeo.storage.StorageSystemException;

/// Thrown if a step fails with a known result.
public final class StepFailedException extends Exception {
  private static final long serialVersionUID = 1;
  private final StorageSystemException failure;

  public StepFailedException(StorageSystemException failure) {
    super(failure.getMessage(), failure);
    this.failure = failure;
  }

  /// The failure to report to the caller.
  public StorageSystemException failure() {
    return failure;
  }
}
