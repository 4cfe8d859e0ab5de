package io.lumeo.agent.libvirt;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.ShellScripts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;

/// Keeps the file systems of a guest frozen through its guest agent, until [#thaw].
///
/// A process in a session of its own freezes them, waits for the end of its input or the deadline,
/// and thaws them. The guest therefore resumes even if this process is killed or hangs, or its SSH
/// connection is lost.
public final class GuestFreeze {
  private static final int THAW_ATTEMPTS = 10;
  private static final Duration THAW_TIMEOUT = Duration.ofSeconds(60);

  private static final String SCRIPT =
      ShellScripts.read(GuestFreeze.class.getResourceAsStream("freeze-guest.sh"));

  /// The output if all file systems stayed frozen until they were released.
  private static final Pattern HELD = Pattern.compile("Froze (\\d+) \\S+\\s+Thawed \\1 \\S+\\s*");

  private final LibvirtDomain domain;
  private final Pipe input = Pipe.open();
  private final CountDownLatch answered = new CountDownLatch(1);
  private final CompletableFuture<CommandResult> ended = new CompletableFuture<>();
  private final ByteArrayOutputStream output =
      new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
          super.write(bytes, offset, length);
          if (toString(UTF_8).contains("\n")) {
            answered.countDown();
          }
        }
      };

  private GuestFreeze(LibvirtDomain domain) throws IOException {
    this.domain = domain;
  }

  /// Starts freezing. The caller must call [#thaw].
  ///
  /// @param deadline limits the freezing, and then the time until the thaw
  /// @throws IOException if no pipe can be created
  public static GuestFreeze start(LibvirtDomain domain, Duration deadline) throws IOException {
    var freeze = new GuestFreeze(domain);
    Thread.ofPlatform().daemon().name("freeze " + domain.name()).start(() -> freeze.run(deadline));
    return freeze;
  }

  /// Waits until the guest is frozen; false if that failed.
  public boolean awaitFrozen() throws InterruptedException {
    answered.await();
    return output.toString(UTF_8).startsWith("Froze ");
  }

  /// Thaws the guest, and waits for that even if the thread is interrupted.
  ///
  /// @return an error message, unless the guest was frozen until this call and is now thawed
  public Optional<String> thaw() throws IOException {
    try (var _ = input.source()) {
      input.sink().close();
      return ended
          .handle((result, failure) -> failure == null ? error(result) : failed(failure))
          .join();
    }
  }

  private void run(Duration deadline) {
    var seconds = String.valueOf(deadline.toSeconds());
    var command =
        HostCommand.of(
                "setsid",
                "-w",
                "sh",
                "-c",
                SCRIPT,
                "sh",
                domain.uri(),
                domain.name(),
                seconds,
                String.valueOf(THAW_ATTEMPTS),
                String.valueOf(THAW_TIMEOUT.toSeconds()))
            .withTimeout(
                deadline.multipliedBy(2).plus(THAW_TIMEOUT.multipliedBy(THAW_ATTEMPTS + 1)))
            .withSource(input.source())
            .withSink(Channels.newChannel(output));
    try {
      ended.complete(domain.commands().run(command));
    } catch (HostCommandException | InterruptedException | RuntimeException | Error e) {
      ended.completeExceptionally(e);
    } finally {
      answered.countDown();
    }
  }

  private Optional<String> error(CommandResult result) {
    var said = output.toString(UTF_8);
    if (!said.startsWith("Froze ")) {
      var message =
          "cannot freeze domain %s: %s; check that qemu-guest-agent runs in the guest"
              .formatted(domain.name(), LibvirtDomain.oneLine(result.stderr()));
      return Optional.of(result.succeeded() ? message : message + thawAdvice());
    }
    if (!result.succeeded()) {
      return Optional.of("the guest agent did not answer the thaw" + thawAdvice());
    }
    return HELD.matcher(said).matches()
        ? Optional.empty()
        : Optional.of(
            ("domain %s was thawed before the snapshots were complete; raise its 'deadline',"
                    + " and check that nothing else freezes it")
                .formatted(domain.name()));
  }

  private Optional<String> failed(Throwable failure) {
    return Optional.of(failure.getMessage() + thawAdvice());
  }

  private String thawAdvice() {
    return "; domain %s may still be frozen, so run 'virsh domfsthaw' on it"
        .formatted(domain.name());
  }
}
