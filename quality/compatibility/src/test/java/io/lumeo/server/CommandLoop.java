package io.lumeo.server;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.service.StopSignal;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;

/// The JVM of `quality/rig/reuse-jvm`. A request is the ID of a waiting process, and the reply is
/// the exit code of its command. The request `stop` stands for SIGTERM. Between commands the JVM
/// holds no stream or directory of a caller.
final class CommandLoop {
  /// The caller's descriptors of its three standard streams start here.
  private static final int CALLERS_STREAMS = 20;

  private static final int CALLERS_DIRECTORY = 23;
  private static final int OWN_ROOT_DIRECTORY = 4;
  private static final int TERMINATED = 128 + 15;

  private final Path directory;
  private final int[] ownStreams = {libc("dup", 0), libc("dup", 1), libc("dup", 2)};

  private CommandLoop(Path directory) {
    this.directory = directory;
  }

  /// The last argument is the directory with the pipes.
  public static void main(String[] arguments) throws IOException {
    var loop = new CommandLoop(Path.of(arguments[arguments.length - 1]).toAbsolutePath());
    loop.haltAtDeletion();
    try (var requests = Files.newBufferedReader(loop.directory.resolve("requests"))) {
      var stop = new RequestedStop();
      for (var request = requests.readLine(); request != null; request = requests.readLine()) {
        if (request.equals("stop")) {
          stop.request();
        } else {
          stop = loop.start(Integer.parseInt(request));
        }
      }
    }
  }

  private RequestedStop start(int caller) {
    var stop = new RequestedStop();
    startVital(() -> {
      borrowFrom(caller);
      int exitCode = run(stop);
      stop.arm(); // a late request must not end the JVM
      for (int stream = 0; stream < 3; stream++) {
        libc("dup2", ownStreams[stream], stream);
      }
      libc("fchdir", OWN_ROOT_DIRECTORY);
      Files.writeString(directory.resolve("replies"), exitCode + "\n");
    });
    return stop;
  }

  private int run(StopSignal stop) throws IOException {
    // The program's name comes first, and each word ends with a zero.
    var words = Files.readString(directory.resolve("arguments")).split("\0", -1);
    // New streams, because they buffer input and remember errors.
    System.setIn(new FileInputStream(FileDescriptor.in));
    System.setOut(
        new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8));
    var console = CliConsole.system();
    int exitCode =
        LumeoCommand.run(
            console,
            Main.entries(ProcessEnvironment.real(), console, stop),
            LumeoCommand.expandArguments(Arrays.copyOfRange(words, 1, words.length - 1)));
    console.out().flush();
    return exitCode;
  }

  /// Takes over the standard streams and the working directory of a process.
  private static void borrowFrom(int pid) {
    int process = libc("pidfd_open", pid, 0);
    for (int stream = 0; stream < 3; stream++) {
      int copy = libc("pidfd_getfd", process, CALLERS_STREAMS + stream, 0);
      libc("dup2", copy, stream);
      libc("close", copy);
    }
    int directory = libc("pidfd_getfd", process, CALLERS_DIRECTORY, 0);
    libc("fchdir", directory);
    libc("close", directory);
    libc("close", process);
  }

  private void haltAtDeletion() throws IOException {
    var watcher = directory.getFileSystem().newWatchService();
    directory.register(watcher, StandardWatchEventKinds.ENTRY_DELETE);
    startVital(() -> {
      watcher.take();
      Runtime.getRuntime().halt(0);
    });
  }

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  /// Starts a thread whose failure ends the JVM, so that no caller waits for it.
  private static void startVital(Task task) {
    Thread.ofPlatform()
        .name("main")
        .start(() -> {
          try {
            task.run();
          } catch (Throwable failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
          }
        });
  }

  @SuppressWarnings("restricted")
  private static int libc(String function, int... arguments) {
    var linker = Linker.nativeLinker();
    var layouts = Collections.nCopies(arguments.length, JAVA_INT).toArray(MemoryLayout[]::new);
    var handle =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow(function), FunctionDescriptor.of(JAVA_INT, layouts));
    int result;
    try {
      result = (int) handle.invokeWithArguments(Arrays.stream(arguments).boxed().toList());
    } catch (Throwable failure) {
      throw new LinkageError(function, failure);
    }
    if (result < 0) {
      throw new IllegalStateException(function + Arrays.toString(arguments) + " failed");
    }
    return result;
  }

  /// Like a signal, a request ends the process unless the command handles it.
  private static final class RequestedStop implements StopSignal {
    private final CompletableFuture<Boolean> requested = new CompletableFuture<>();
    private volatile boolean isArmed;

    void request() {
      if (!isArmed) {
        Runtime.getRuntime().halt(TERMINATED);
      }
      requested.complete(true);
    }

    @Override
    public void arm() {
      isArmed = true;
    }

    @Override
    public boolean isRequested() {
      return requested.isDone();
    }

    @Override
    public void await() {
      requested.join();
    }
  }
}
