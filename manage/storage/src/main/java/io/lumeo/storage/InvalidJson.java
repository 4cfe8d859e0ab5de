package io.lumeo.storage;

import java.io.IOException;

/// A text is not JSON, or not JSON of the expected type. The message says where and why.
public final class InvalidJson extends IOException {
  private static final long serialVersionUID = 1;

  public InvalidJson(String message) {
    super(message);
  }
}
