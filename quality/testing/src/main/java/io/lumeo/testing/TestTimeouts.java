package io.lumeo.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Timeouts for all waits in tests. They exist only to end hangs, so they far exceed any delay
/// caused by load. JUnit auto-detects this extension, which sets Awaitility's default timeout.
public final class TestTimeouts implements BeforeAllCallback {
  /// The time after which a wait is considered hung.
  public static final Duration HANG = Duration.ofMinutes(5);

  /// The timeout for jobs that normally take minutes: builds, documentation pages and browser
  /// sessions.
  public static final Duration LONG_JOB = Duration.ofMinutes(30);

  /// For JUnit.
  public TestTimeouts() {}

  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(HANG);
  }
}
