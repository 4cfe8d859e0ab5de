package io.lumeo.agent.process;

import io.lumeo.common.text.ProcessText;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/// Client of systemd's notification protocol, sd_notify(3); does nothing without systemd.
///
/// systemd starts dependent units once a service is ready, and restarts it after `WatchdogSec=` of
/// silence. A notification that fails is logged, and does not stop the service. Thread-safe.
public final class SystemdNotifier {
  private static final System.Logger LOG = System.getLogger(SystemdNotifier.class.getName());

  private static final SystemdNotifier OF_PROCESS =
      new SystemdNotifier(ProcessText::variable, UnixDatagramSender::new);

  private final Optional<Transport> transport;
  private final Optional<Duration> watchdogTimeout;
  private volatile boolean isFailing;

  /// The way to systemd's socket.
  interface Transport {
    void send(String message) throws IOException;
  }

  /// @param environment the variables of sd_notify(3) and sd_watchdog_enabled(3)
  /// @param transports returns the transport to a socket
  SystemdNotifier(
      Function<String, Optional<String>> environment, Function<String, Transport> transports) {
    var self = Long.toString(ProcessHandle.current().pid());
    var isMeant = environment.apply("WATCHDOG_PID").map(self::equals).orElse(true);
    this.transport = environment.apply("NOTIFY_SOCKET").map(transports);
    this.watchdogTimeout =
        environment
            .apply("WATCHDOG_USEC")
            .filter(span -> isMeant && span.matches("[1-9][0-9]{0,15}"))
            .map(span -> Duration.ofNanos(Long.parseLong(span) * 1000));
  }

  /// Returns the notifier of this process.
  public static SystemdNotifier ofProcess() {
    return OF_PROCESS;
  }

  /// Reports that the service has started.
  ///
  /// @param status one line, which `systemctl status` shows
  /// @return false if it could not be sent
  public boolean ready(String status) {
    return send("READY=1\nSTATUS=" + status);
  }

  /// Replaces the line that `systemctl status` shows; false if it could not be sent.
  boolean status(String status) {
    return send("STATUS=" + status);
  }

  /// Feeds the watchdog; false if it could not be sent. Repeat it [#within] its timeout.
  boolean alive() {
    return watchdogTimeout.isEmpty() || send("WATCHDOG=1");
  }

  /// Reports that the service is shutting down.
  void stopping() {
    send("STOPPING=1");
  }

  /// The shorter of `longest` and half the watchdog timeout.
  Duration within(Duration longest) {
    return watchdogTimeout
        .map(whole -> whole.dividedBy(2))
        .filter(half -> half.compareTo(longest) < 0)
        .orElse(longest);
  }

  private boolean send(String message) {
    try {
      if (transport.isPresent()) {
        transport.get().send(message);
      }
      isFailing = false;
      return true;
    } catch (IOException e) {
      if (!isFailing) {
        LOG.log(
            System.Logger.Level.WARNING,
            "cannot notify systemd, which may restart this service: {0}",
            e.getMessage());
      }
      isFailing = true;
      return false;
    }
  }
}
