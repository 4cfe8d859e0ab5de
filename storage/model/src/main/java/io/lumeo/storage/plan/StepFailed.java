package io.lumeo.storage.plan;

import io.lumeo.storage.StorageFailure;

/// Thrown if a step fails with a known result.
public final class StepFailed extends Exception {
  private static final long serialVersionUID = 1;
  private final StorageFailure failure;

  public StepFailed(StorageFailure failure) {
    super(failure.getMessage(), failure);
    this.failure = failure;
  }

  /// The failure to report to the caller.
  public StorageFailure failure() {
    return failure;
  }
}
