package io.lumeo.agent.process;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Client of systemd's notification protocol (sd_notify); does nothing without systemd.
///
/// systemd starts dependent units once a service is ready, and restarts it after `WatchdogSec=` of
/// silence. Uses `systemd-notify`, since the JDK has no Unix datagram sockets and this module makes
/// no native calls.
public final class SystemdNotifier {
  private static final System.Logger LOG = System.getLogger(SystemdNotifier.class.getName());
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private final CommandRunner commands;
  private final Optional<String> socket;
  private final Optional<Duration> watchdogTimeout;

  private SystemdNotifier(
      CommandRunner commands, Optional<String> socket, Optional<Duration> watchdogTimeout) {
    this.commands = commands;
    this.socket = socket;
    this.watchdogTimeout = watchdogTimeout;
  }

  /// The supervisor of this process, if it has one.
  public static SystemdNotifier ofProcess() {
    return of(name -> Optional.ofNullable(System.getenv(name)), LocalCommandRunner.direct());
  }

  /// The supervisor named in the environment, per sd_notify(3) and sd_watchdog_enabled(3).
  ///
  /// @param commands run programs on this host, as children of this process
  public static SystemdNotifier of(
      Function<String, Optional<String>> environment, CommandRunner commands) {
    var self = Long.toString(ProcessHandle.current().pid());
    var isMeant = environment.apply("WATCHDOG_PID").map(self::equals).orElse(true);
    return new SystemdNotifier(
        commands,
        environment.apply("NOTIFY_SOCKET"),
        environment
            .apply("WATCHDOG_USEC")
            .filter(span -> isMeant && span.matches("[1-9][0-9]{0,15}"))
            .map(span -> Duration.ofNanos(Long.parseLong(span) * 1000)));
  }

  /// Reports that the service has started.
  ///
  /// @throws InterruptedException if the thread is interrupted
  public void ready(String status) throws InterruptedException {
    send("--ready", "--status=" + status);
  }

  /// Sets the line that `systemctl status` shows.
  void status(String status) throws InterruptedException {
    send("--status=" + status);
  }

  /// Feeds the watchdog; repeat within [#within].
  ///
  /// @throws InterruptedException if the thread is interrupted
  public void alive() throws InterruptedException {
    if (watchdogTimeout.isPresent()) {
      send("WATCHDOG=1");
    }
  }

  /// Reports that the service is shutting down.
  ///
  /// @throws InterruptedException if the thread is interrupted
  public void stopping() throws InterruptedException {
    send("STOPPING=1");
  }

  /// The shorter of `longest` and half the watchdog timeout.
  public Duration within(Duration longest) {
    return watchdogTimeout
        .map(whole -> whole.dividedBy(2))
        .filter(half -> half.compareTo(longest) < 0)
        .orElse(longest);
  }

  private void send(String... arguments) throws InterruptedException {
    if (socket.isEmpty()) {
      return;
    }
    var line = new ArrayList<>(List.of("systemd-notify"));
    line.addAll(List.of(arguments));
    var command = HostCommand.of(line).withTimeout(DEADLINE).with("NOTIFY_SOCKET", socket.get());
    try {
      var result = commands.run(command);
      if (!result.succeeded()) {
        warn(command, result.errorLine());
      }
    } catch (HostCommandException failure) {
      warn(command, String.valueOf(failure.getMessage()));
    }
  }

  /// A failed notification must not stop the service.
  private static void warn(HostCommand command, String reason) {
    LOG.log(
        System.Logger.Level.WARNING,
        () ->
            "cannot notify systemd, which may restart this service: %s: %s"
                .formatted(command, reason));
  }
}
