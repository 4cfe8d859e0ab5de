package io.lumeo.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// The timeout for whatever a test waits for. It is there to end a hang, so it is far longer than
/// any load makes a wait. JUnit finds this extension by itself; it makes the timeout Awaitility's
/// default.
public final class TestTimeouts implements BeforeAllCallback {
  /// What has not happened after this long never will.
  public static final Duration HANG = Duration.ofMinutes(5);

  /// The same for what takes minutes by itself: a build, a page of commands, a browser's session.
  public static final Duration LONG_JOB = Duration.ofMinutes(30);

  /// For JUnit.
  public TestTimeouts() {}

  @Override
  public void beforeAll(ExtensionContext context) {
    Awaitility.setDefaultTimeout(HANG);
  }
}
