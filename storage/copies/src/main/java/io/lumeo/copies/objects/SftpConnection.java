package io.lumeo.copies.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import net.schmizz.sshj.common.LoggerFactory;
import net.schmizz.sshj.connection.channel.direct.Session;
import net.schmizz.sshj.connection.channel.direct.SessionFactory;
import net.schmizz.sshj.sftp.SFTPEngine;

/// SSHJ's SFTP client on the standard streams of a process. That is OpenSSH's `ssh`, so the user's
/// configuration, keys, agent and jump hosts apply. Thread-safe.
final class SftpConnection implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);

  private final Process process;
  private final Thread errorReader;
  private final SFTPEngine engine;
  private volatile String lastError = "";

  /// Connects.
  ///
  /// @throws IOException with the message of the program, if it ends without a greeting
  SftpConnection(List<String> command) throws IOException {
    try {
      process = new ProcessBuilder(command).start();
    } catch (IOException e) {
      throw new StorageException.CommandFailed(
          "cannot run ssh: %s; install the OpenSSH client".formatted(e.getMessage()), e);
    }
    errorReader = Thread.ofPlatform().daemon().start(this::readErrors);
    try {
      engine = new SFTPEngine(adapter(SessionFactory.class));
      engine.setTimeoutMs((int) REQUEST_TIMEOUT.toMillis());
      engine.init();
    } catch (IOException e) {
      throw explain(e);
    }
  }

  SFTPEngine engine() {
    return engine;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /// Ends the connection after a failure, and adds what the process has printed about it.
  IOException explain(IOException failure) {
    close();
    return lastError.isEmpty() ? failure : new IOException(lastError, failure);
  }

  /// The end of its input ends the process, and that ends the engine's thread.
  @Override
  public void close() {
    // Closing blocks while another thread writes to a stalled link.
    Thread.ofPlatform().daemon().start(this::closeInput);
    try {
      if (process.waitFor(EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        var _ = errorReader.join(EXIT_TIMEOUT);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    process.toHandle().destroyForcibly();
  }

  private void closeInput() {
    try {
      process.getOutputStream().close();
    } catch (IOException _) {
      // The process has already ended.
    }
  }

  private void readErrors() {
    try (var lines = process.errorReader(UTF_8)) {
      for (String line; (line = lines.readLine()) != null; ) {
        // The line before this one has the reason.
        if (!line.isBlank() && (lastError.isEmpty() || !line.startsWith("Connection closed"))) {
          lastError = line.strip();
        }
      }
    } catch (IOException _) {
      // The process has ended, and the JDK has closed its pipe.
    }
  }

  /// The engine uses only these of the about 60 methods of an SSH session and its channel.
  private <T> T adapter(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) ->
                switch (method.getName()) {
                  case "startSession" -> adapter(Session.class);
                  case "startSubsystem" -> adapter(Session.Subsystem.class);
                  case "getInputStream" -> process.getInputStream();
                  case "getOutputStream" -> process.getOutputStream();
                  case "getRemoteCharset" -> UTF_8;
                  case "getLoggerFactory" -> LoggerFactory.DEFAULT;
                  case "getRemoteSocketAddress", "close" -> null;
                  default -> throw new UnsupportedOperationException(method.toString());
                }));
  }
}
