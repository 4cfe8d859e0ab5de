package io.lumeo.service.remote;

import io.lumeo.commands.SshCommandRunner;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// An `ssh` process that runs `lumeo replica serve` on another machine.
public final class SshPoolTransport implements PoolTransport {
  /// The variable that has the path of `lumeo` on other machines, if it is not on their `PATH`.
  public static final String PROGRAM_VARIABLE = "LUMEO_REMOTE_PROGRAM";

  private static final Duration EXIT_WAIT = Duration.ofSeconds(1);
  private static final int COMMAND_NOT_FOUND = 127;
  private static final int MAX_ERROR_BYTES = 512;

  private final Process process;
  private final Thread errorReader;
  private volatile String lastError = "";

  /// Starts the process.
  ///
  /// @param program `lumeo` on the other machine
  public SshPoolTransport(SshCommandRunner ssh, String program) throws IOException {
    process = ssh.start(List.of(program, "replica", "serve"));
    errorReader = Thread.ofPlatform().daemon().name("ssh-errors").unstarted(this::readErrors);
    errorReader.start();
  }

  @Override
  public InputStream input() {
    return process.getInputStream();
  }

  @Override
  public OutputStream output() {
    return process.getOutputStream();
  }

  @Override
  public Optional<String> close() {
    try {
      if (process.waitFor(EXIT_WAIT)) {
        errorReader.join(EXIT_WAIT);
        return reason();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      // Process.destroy would first flush, and so wait for a blocked writer.
      process.toHandle().destroy();
    }
    return Optional.empty();
  }

  private Optional<String> reason() {
    return process.exitValue() == COMMAND_NOT_FOUND
        ? Optional.of(
            "Lumeo is not on the PATH there; install it, or set %s to its path"
                .formatted(PROGRAM_VARIABLE))
        : Optional.of(lastError).filter(line -> !line.isEmpty());
  }

  /// Keeps the last line. The other machine controls the text, so its length is limited.
  private void readErrors() {
    var line = new StringBuilder();
    try (var errors = process.errorReader()) {
      for (int next = errors.read(); next >= 0; next = errors.read()) {
        if (next == '\n' || next == '\r') {
          line.setLength(0);
        } else if (line.length() < MAX_ERROR_BYTES) {
          lastError = HumanFormat.escape(line.append((char) next).toString());
        }
      }
    } catch (IOException e) {
      lastError = String.valueOf(e.getMessage());
    }
  }
}
