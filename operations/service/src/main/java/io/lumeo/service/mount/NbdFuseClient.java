package io.lumeo.service.mount;

import io.lumeo.common.json.Json;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// An NBD client that exposes a volume as a file. It runs in its own session, so it outlives the
/// command and its terminal.
///
/// Its startup log and PID file go to a private temporary directory, because a path in another
/// user's pool directory could link to any file.
enum NbdFuseClient {
  NBDFUSE("nbdfuse", "libnbd-bin"),

  /// Reconnects after a connection failure and resends unacknowledged requests.
  QEMU("qemu-storage-daemon", "qemu-system-common");

  /// How long requests wait for a gateway before they fail.
  private static final int RECONNECT_SECONDS = 600;

  private static final int WAIT_SECONDS = 60;
  private static final long POLL_MILLIS = 20;

  private final String program;
  private final String debianPackage;

  NbdFuseClient(String program, String debianPackage) {
    this.program = program;
    this.debianPackage = debianPackage;
  }

  /// A volume and the file that exposes it.
  record FuseExport(String socket, String volume, Path file, boolean readOnly) {}

  /// Receives the PID as soon as the process starts.
  @FunctionalInterface
  interface StartListener {
    void onStart(long pid) throws IOException;
  }

  /// Starts the client, waits until the file is usable, and returns the PID.
  long start(ExternalToolRunner tools, FuseExport export, StartListener started)
      throws IOException {
    // `setsid` would only say that it could not run it.
    tools.run(debianPackage, List.of(program, "--version"));
    var own = Files.createTempDirectory("lumeo-mount-");
    var pidFile = own.resolve("pid");
    var log = own.resolve("log");
    try {
      var command = new ArrayList<>(List.of("setsid", program));
      command.addAll(
          this == QEMU ? qemuArguments(export, pidFile) : nbdfuseArguments(export, pidFile));
      var process =
          tools.start(
              "util-linux",
              new ProcessBuilder(command)
                  .redirectInput(new File("/dev/null"))
                  .redirectErrorStream(true)
                  .redirectOutput(log.toFile()));
      // `setsid` becomes the program and keeps its process number.
      started.onStart(process.pid());
      awaitReady(process, pidFile, log);
      return process.pid();
    } finally {
      Files.deleteIfExists(pidFile);
      Files.deleteIfExists(log);
      Files.deleteIfExists(own);
    }
  }

  /// Whether a process runs this program; PIDs are reused.
  boolean matches(ProcessHandle process) {
    return process.info().command().orElse("").endsWith(program);
  }

  private static List<String> nbdfuseArguments(FuseExport export, Path pidFile) {
    var arguments = new ArrayList<>(List.of("-P", pidFile.toString()));
    if (export.readOnly()) {
      arguments.add("-r");
    }
    arguments.add(export.file().toString());
    arguments.add(
        "nbd+unix:///%s?socket=%s".formatted(encode(export.volume()), encode(export.socket())));
    return arguments;
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /// It mounts over a file, which is made here. Options are JSON, in which any name is safe.
  private static List<String> qemuArguments(FuseExport export, Path pidFile) throws IOException {
    Files.createFile(export.file());
    var client =
        Map.of(
            "driver",
            "nbd",
            "node-name",
            "volume",
            "server",
            Map.of("type", "unix", "path", export.socket()),
            "export",
            export.volume(),
            "read-only",
            export.readOnly(),
            "discard",
            "unmap",
            "reconnect-delay",
            RECONNECT_SECONDS);
    var file =
        Map.of(
            "type", "fuse",
            "id", "file",
            "node-name", "volume",
            "mountpoint", export.file().toString(),
            "writable", !export.readOnly(),
            "allow-other", "off");
    return List.of(
        "--blockdev",
        Json.writeString(client),
        "--export",
        Json.writeString(file),
        "--pidfile",
        pidFile.toString());
  }

  /// Both programs write their pid when the file can be used, or end.
  private void awaitReady(Process process, Path pidFile, Path log) throws IOException {
    var deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    try {
      while (!Files.exists(pidFile)) {
        if (process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          throw new IOException(
              program
                  + " exited: "
                  + Files.readString(log).lines().findFirst().orElse("no output"));
        }
        if (System.nanoTime() > deadline) {
          throw new IOException(program + " is not ready after " + WAIT_SECONDS + " seconds");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }
}
