package io.lumeo.testing.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandRunner;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A real Linux kernel with device mapper, dm-thin and LVM, as an ordinary process: Debian's User
/// Mode Linux, booted in a second or two, with files of the host as its disks. It is the one that
/// `quality/rig/fetch-tools` puts in place.
///
/// ```
/// try (var guest = UserModeLinuxGuest.boot(List.of(metadata, data))) {
///   guest.run("dmsetup", "create", "pool", "--table", table).expectSuccess();
///   guest.shell("mkfs.ext4 -q /dev/mapper/v && mount /dev/mapper/v /mnt").expectSuccess();
/// }
/// ```
///
/// The guest's root is the host's file system, so it runs the host's own programs; `/run`, `/mnt`,
/// `/dev`, `/proc` and `/sys` are its own, the first two empty and in memory. It has root's rights,
/// no udev, and a network only by [#bootConnected]. LVM registers nothing with dmeventd before
/// [#enableDmeventd].
///
/// Use [#commands] to manage the guest like any other host.
///
/// **Command execution.** The guest's init process is a shell loop that reads request directory
/// names from its console. Each directory holds a command, its output and its status. Commands run
/// concurrently in separate sessions, so that each can be killed with its descendants. Kernel
/// messages go to another console. Starting a process is expensive in the guest, so the loop avoids
/// intermediate processes.
public final class UserModeLinuxGuest implements AutoCloseable {

  /// In dependency order.
  private static final List<String> WANTED_MODULES =
      List.of(
          "md/dm-mod",
          "md/dm-bufio",
          "md/persistent-data/dm-persistent-data",
          "md/dm-bio-prison",
          "md/dm-thin-pool",
          "md/dm-snapshot",
          "md/dm-zero");

  private static final List<String> RAID_MODULES =
      List.of(
          "crypto/async_tx/async_tx",
          "crypto/async_tx/async_memcpy",
          "crypto/async_tx/async_xor",
          "crypto/async_tx/async_pq",
          "crypto/async_tx/async_raid6_recov",
          "drivers/md/md-mod",
          "drivers/md/raid0",
          "drivers/md/raid1",
          "drivers/md/raid10",
          "drivers/md/raid456",
          "drivers/md/dm-raid",
          "drivers/md/dm-log",
          "drivers/md/dm-region-hash",
          "drivers/md/dm-mirror");

  private static final List<String> ENCRYPTION_MODULES =
      List.of(
          "crypto/crypto_skcipher",
          "crypto/aead",
          "crypto/ecb",
          "crypto/cbc",
          "crypto/xts",
          "security/keys/encrypted-keys/encrypted-keys",
          "drivers/md/dm-crypt");

  private static final List<String> RBD_MODULES =
      List.of(
          "crypto/crypto_skcipher",
          "crypto/aead",
          "crypto/ecb",
          "crypto/cbc",
          "lib/crypto/libgf128hash",
          "crypto/gcm",
          "crypto/krb5/krb5",
          "net/ceph/libceph",
          "drivers/block/rbd");

  /// Preloaded into every program of the guest: `quality/rig/ahead.c` says why.
  static final Path AHEAD = ThinTools.directory().resolve("ahead.so");

  /// The guest's program search path.
  private static final String PATH = "/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin";

  private static final int SYSTEMD_MEMORY_MIB = 2048;

  /// A command prefix. The guest's kernel starts a session anyway, and if the host schedules by
  /// session, only the nice value of the autogroup counts.
  private static final List<String> HIGH_PRIORITY =
      List.of(
          "setsid", "sh", "-c", "echo -15 >/proc/self/autogroup; exec nice -n -15 \"$@\"", "sh");

  /// Reads requests from the console, and runs them.
  private static final String COMMAND_LOOP =
      """
      exec </dev/tty0 >/dev/tty0
      busybox stty raw -echo
      echo ready
      cd /run
      work() {
        request=$1
        . "$request/command"
        busybox setsid "$@" >"$request/stdout" 2>"$request/stderr" <"$request/stdin" &
        echo $! >"$request/pid"
        wait $!
        echo $? >"$request/status"
        echo "done $request"
      }
      while read -r verb request; do
        case $verb in
          run) work "$request" & ;;
          ask) kill -TERM "-$(cat "$request/pid")" ;;
          kill) kill -KILL "-$(cat "$request/pid")" ;;
        esac
      done
      """;

  private final Path kernelDirectory;
  private final Path directory;
  private final Process kernel;
  private final Writer toGuest;
  private final CountDownLatch ready = new CountDownLatch(1);
  private final Map<Path, CompletableFuture<Void>> waiting = new ConcurrentHashMap<>();
  private final AtomicInteger requestCount = new AtomicInteger();

  private UserModeLinuxGuest(Path kernelDirectory, Path directory, Process kernel) {
    this.kernelDirectory = kernelDirectory;
    this.directory = directory;
    this.kernel = kernel;
    this.toGuest = kernel.outputWriter(UTF_8);
    Thread.ofVirtual().start(this::listen);
  }

  /// Boots a kernel with `disks` as its [#disk]s. The files must exist, and no other process may
  /// write to them until the guest is closed.
  public static UserModeLinuxGuest boot(List<Path> disks) {
    return boot(kernelDirectory("kernel"), disks, List.of());
  }

  /// As [#boot(List)], with this much memory instead of 768 MiB.
  public static UserModeLinuxGuest boot(List<Path> disks, int memoryMib) {
    return boot(kernelDirectory("kernel"), disks, List.of("mem=%dM".formatted(memoryMib)));
  }

  /// Boots Debian 12's kernel, which differs in some behavior and runs programs at a third of the
  /// speed. It needs `quality/rig/xstate.c` on some processors.
  public static UserModeLinuxGuest bootDebian12(List<Path> disks) {
    var kernel = kernelDirectory("kernel-debian12");
    var preload = List.of("env", "LD_PRELOAD=" + ThinTools.directory().resolve("xstate.so"));
    return boot(preload, kernel, disks, List.of(), shellInit(kernel));
  }

  /// Boots the system on the first disk, a copy of the one from `fetch-tools debian`, and returns
  /// when systemd has reached `basic.target`. The host's files are in `/host`. Use only [#shell] to
  /// run commands.
  public static UserModeLinuxGuest bootSystemd(List<Path> disks) {
    return bootSystemd(disks, SYSTEMD_MEMORY_MIB);
  }

  /// As [#bootSystemd(List)], with this much memory.
  public static UserModeLinuxGuest bootSystemd(List<Path> disks, int memoryMib) {
    return bootSystemd(List.of(), disks, memoryMib);
  }

  private static UserModeLinuxGuest bootSystemd(
      List<String> prefix, List<Path> disks, int memoryMib) {
    var kernel = kernelDirectory("kernel");
    var options = List.of("mem=%dM".formatted(memoryMib));
    return boot(prefix, kernel, disks, options, systemdInit(kernel));
  }

  /// As [#bootSystemd(List)], but other processes get the guest's processor only when it is idle.
  /// That would starve another guest. Needs root.
  public static UserModeLinuxGuest bootSystemdWithPriority(List<Path> disks) {
    return bootSystemd(HIGH_PRIORITY, disks, SYSTEMD_MEMORY_MIB);
  }

  /// Does the work of an initramfs, and adds the command loop as a service.
  private static String systemdInit(Path kernelDirectory) {
    return """
    #!/bin/sh -e
    export PATH=%s
    busybox mount -t ext4 /dev/ubda /mnt
    cd /mnt
    busybox mount -t tmpfs -o mode=755 run run
    requests=${0%%/*} modules=lib/modules/$(uname -r) units=run/systemd/system
    mkdir -p host ".$requests" "$modules" $units/multi-user.target.wants
    busybox mount --bind "$requests" ".$requests"
    busybox mount --bind %s "$modules"
    cat >run/commands <<'END'
    %s
    END
    printf '[Service]\\nUser=root\\nExecStart=/bin/sh /run/commands\\n' >$units/commands.service
    ln -s ../commands.service $units/multi-user.target.wants/
    ln -s /dev/null $units/getty.target
    busybox pivot_root . host
    exec /lib/systemd/systemd --show-status=yes --log-color=no
    """
        .formatted(PATH, quoted(kernelDirectory.resolve("modules").toString()), COMMAND_LOOP);
  }

  /// Boots a diskless guest with a network in which `127.0.0.1` is this host. Needs root. The
  /// host-side link is removed with the guest.
  public static UserModeLinuxGuest bootConnected() {
    int number = new SecureRandom().nextInt(1 << 16);
    var link = "lumeo" + number;
    var address = "198.18.%d.%d".formatted(number >> 8, number & 0xff); // set aside by RFC 2544
    // IPv6 would speak before this end is up, and the guest's driver gives up at its first error.
    var options = List.of("vec0:transport=tap,gro=1,ifname=" + link, "ipv6.disable=1");
    var rig = boot(kernelDirectory("kernel"), List.of(), options);
    try {
      rig.shell(
              "ip address add %s/32 dev vec0\n%s".formatted(address, routing("vec0", "127.0.0.1")))
          .expectSuccess();
      ExternalTool.named("sh").run("-ec", routing(link, address)).expectSuccess();
      return rig;
    } catch (AssertionError e) {
      rig.close();
      throw e;
    }
  }

  private static String routing(String link, String otherEnd) {
    return """
    %1$s link set %2$s up
    echo 1 >/proc/sys/net/ipv4/conf/%2$s/route_localnet
    %1$s route add %3$s dev %2$s
    """
        .formatted(ExternalTool.find("ip"), link, otherEnd);
  }

  private static UserModeLinuxGuest boot(
      Path kernelDirectory, List<Path> disks, List<String> options) {
    return boot(List.of(), kernelDirectory, disks, options, shellInit(kernelDirectory));
  }

  private static UserModeLinuxGuest boot(
      List<String> prefix,
      Path kernelDirectory,
      List<Path> disks,
      List<String> options,
      String initScript) {
    try {
      var directory = Files.createTempDirectory("lumeo-kernel-").toRealPath();
      var init = Files.writeString(directory.resolve("init"), initScript);
      Files.setPosixFilePermissions(init, PosixFilePermissions.fromString("rwx------"));
      var command = new ArrayList<>(prefix);
      command.addAll(commandLine(directory, disks, options));
      var builder =
          new ProcessBuilder(command)
              .directory(kernelDirectory.toFile())
              .redirectError(directory.resolve("kernel.log").toFile());
      var rig =
          new UserModeLinuxGuest(kernelDirectory, directory, CpuAffinity.startPinned(builder));
      rig.awaitBoot();
      return rig;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void awaitBoot() {
    try {
      if (ready.await(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS) && kernel.isAlive()) {
        return;
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    throw broken("the kernel did not boot");
  }

  /// Terminates an unresponsive guest and returns the error to throw.
  private AssertionError broken(String what) {
    var log = kernelLog();
    cutPower();
    return new AssertionError("%s; its kernel said:%n%s".formatted(what, log));
  }

  /// Makes LVM register newly activated volumes with dmeventd, as it does by default. This is
  /// initially off because it costs more than most commands.
  public void enableDmeventd() {
    shell("echo 'activation { monitoring=1 }' >/run/lvm-system/lvmlocal.conf").expectSuccess();
  }

  /// Loads the modules for RAID and mirrored volumes, which is slow and rarely needed.
  public void loadRaid() {
    var loads = loads(kernelDirectory, RAID_MODULES.stream().map(name -> "kernel/" + name));
    shell(loads).expectSuccess();
  }

  /// Loads the modules for cached volumes; see lvmcache(7).
  public void loadCaches() {
    loadDrivers("md/dm-cache", "md/dm-cache-smq", "md/dm-writecache");
  }

  /// Loads kernel drivers, such as `block/loop`, in the given order.
  public void loadDrivers(String... names) {
    shell(loads(kernelDirectory, Stream.of(names).map(name -> "kernel/drivers/" + name)))
        .expectSuccess();
  }

  /// Loads modules by their names, such as `nfsd`, after those that they depend on. Skips any that
  /// is built into the kernel.
  public void loadModules(String... names) {
    var ordered = new LinkedHashSet<String>();
    try {
      for (var line : Files.readAllLines(kernelDirectory.resolve("modules/modules.dep"))) {
        var modules = List.of(line.replace(".ko", "").replace(":", "").split(" ", -1));
        if (Stream.of(names).anyMatch(name -> modules.getFirst().endsWith("/" + name))) {
          ordered.addAll(modules.reversed());
        }
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    shell(loads(kernelDirectory, ordered.stream())).expectSuccess();
  }

  /// Loads the kernel RBD client.
  public void loadRbd() {
    shell(loads(kernelDirectory, RBD_MODULES.stream().map(name -> "kernel/" + name)))
        .expectSuccess();
  }

  /// Creates a disk with `quality/rig/modeled-disk` in the guest's memory, and returns its device,
  /// which LVM may use. Unlike the disks of [#disk], which share one thread of the host, such disks
  /// work in parallel.
  ///
  /// @param profile `cloud`, `hdd` or `ssd`
  public String addModeledDisk(String profile, int gib) {
    var modules = Stream.of("kernel/fs/fuse/fuse", "kernel/drivers/block/loop");
    var script = RepositoryPaths.path(Path.of("quality/rig/modeled-disk"));
    return shell(
            """
            if [ ! -e /dev/fuse ]; then
              %s
              sed -i 's,filter=.,&"a|/dev/loop|"\\, ,' /run/lvm-system/lvm.conf
            fi
            TMPDIR=/run %s up "$(mktemp -d -p /run)" %s none %d
            """
                .formatted(
                    loads(kernelDirectory, modules), quoted(script.toString()), profile, gib))
        .expectSuccess()
        .stdout()
        .strip();
  }

  /// Loads the loop device driver.
  public void loadLoop() {
    shell(loads(kernelDirectory, Stream.of("kernel/drivers/block/loop"))).expectSuccess();
  }

  /// Loads the modules for encrypted volumes. Also disables the slow key derivation of
  /// `cryptsetup`, which would take many seconds in a guest.
  public void loadEncryption() {
    var cryptsetup = ExternalTool.find("cryptsetup");
    var loads = loads(kernelDirectory, ENCRYPTION_MODULES.stream().map(name -> "kernel/" + name));
    shell(
            """
            %1$s
            cp %2$s /run/cryptsetup-itself
            cat >/run/cryptsetup-in-short <<'END'
            #!/bin/sh
            [ "$1" != luksFormat ] && [ "$1" != luksAddKey ] || set -- "$@" --pbkdf pbkdf2 --pbkdf-force-iterations 1000
            exec /run/cryptsetup-itself "$@"
            END
            chmod +x /run/cryptsetup-in-short
            mount --bind /run/cryptsetup-in-short %2$s
            """
                .formatted(loads, cryptsetup))
        .expectSuccess();
  }

  private static String shellInit(Path kernelDirectory) {
    var loads =
        loads(kernelDirectory, WANTED_MODULES.stream().map(name -> "kernel/drivers/" + name));
    var oneNbdDevice =
        loads(kernelDirectory, Stream.of("kernel/drivers/block/nbd")) + " nbds_max=1";
    return initScript(loads + "\n" + oneNbdDevice);
  }

  private static String loads(Path kernelDirectory, Stream<String> modules) {
    var directory = kernelDirectory.resolve("modules");
    return modules
        .map(name -> directory.resolve(name + ".ko"))
        .map(module -> "busybox insmod " + quoted(module.toString()))
        .collect(Collectors.joining("\n"));
  }

  /// Avoids the busybox shell, which starts applets through `/proc/self/exe`. Initially only the
  /// host's `/proc` is visible, where that link is the guest kernel.
  private static String initScript(String loads) {
    return """
    #!/bin/sh
    export PATH=%s
    export HOME=/run LC_ALL=C.UTF-8 LD_PRELOAD=%s
    export DM_DISABLE_UDEV=1 LVM_SYSTEM_DIR=/run/lvm-system
    busybox mount -t proc proc /proc
    busybox mount -t sysfs sys /sys
    busybox mount -t tmpfs run /run
    busybox mount -t tmpfs mnt /mnt
    busybox rm -f /dev/tty[a-zS]* /dev/tty[1-9]* # LVM looks at each device
    busybox mkdir -p /dev/pts /run/lock /run/lvm /run/lvm-system
    busybox mount -t devpts devpts /dev/pts
    busybox cat >/run/lvm-system/lvm.conf <<'CONF'
    activation {
      udev_sync=0 udev_rules=0 verify_udev_operations=0 monitoring=0
      reserved_memory=0 reserved_stack=0 # as pages that are touched one by one
    }
    devices { use_devicesfile=0 scan="/dev" filter=["a|/dev/ubd|", "r|.*|"] }
    backup { backup=0 archive=0 }
    CONF
    %s
    %s
    """
        .formatted(PATH, AHEAD, loads, COMMAND_LOOP);
  }

  private static Path kernelDirectory(String name) {
    var directory = ThinTools.directory().resolve(name);
    if (!Files.isExecutable(directory.resolve("linux.uml")) || Files.notExists(AHEAD)) {
      throw new AssertionError(
          "User Mode Linux or %s is missing in %s; run quality/rig/fetch-tools"
              .formatted(AHEAD.getFileName(), directory.getParent()));
    }
    return directory;
  }

  private static List<String> commandLine(Path directory, List<Path> disks, List<String> options)
      throws IOException {
    ExternalTool.find("busybox");
    var line =
        new ArrayList<>(
            List.of(
                "env",
                "LD_LIBRARY_PATH=.",
                "./linux.uml",
                "quiet",
                "seccomp=auto",
                "lpj=4000000", // skips the quarter-second delay loop calibration
                "initcall_blacklist=raid6_init", // skips the one-second RAID 6 benchmark
                "pty.legacy_count=0",
                "mem=768M",
                "root=/dev/root",
                "rootfstype=hostfs",
                "rootflags=/",
                "rw",
                "init=" + directory.resolve("init"),
                "uml_dir=" + directory + "/",
                "con=null",
                "con0=fd:0,fd:1",
                "ssl=null",
                "ssl0=null,fd:2",
                "console=ttyS0"));
    for (int i = 0; i < disks.size(); i++) {
      line.add("ubd" + letter(i) + "=" + disks.get(i).toRealPath());
    }
    line.addAll(options);
    return line;
  }

  private static char letter(int disk) {
    return (char) ('a' + disk);
  }

  /// Returns the guest's device name for a disk, by its index in the list passed to [#boot].
  public String disk(int index) {
    return "/dev/ubd" + letter(index);
  }

  private void listen() {
    try (var lines = kernel.inputReader(UTF_8)) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        hear(line);
      }
    } catch (IOException gone) {
      // The stream closes when the kernel exits; waiters are notified below.
    }
    ready.countDown();
    waiting.values().forEach(wait -> wait.completeExceptionally(new GuestExitedError()));
  }

  /// Handles lines from the command loop. Other lines on this console come from the kernel.
  private void hear(String line) {
    if (line.equals("ready")) {
      ready.countDown();
    } else if (line.startsWith("done ")) {
      var wait = waiting.remove(Path.of(line.substring("done ".length())));
      if (wait != null) {
        wait.complete(null);
      }
    }
  }

  /// Signals that the guest was powered off or its kernel exited.
  static final class GuestExitedError extends Exception {
    private static final long serialVersionUID = 1;
  }

  /// Returns a command runner for the guest that uses the host's LVM tools.
  public CommandRunner commands() {
    return new GuestCommandRunner(this, List.of());
  }

  /// Returns a command runner for the guest that prefers the programs in `directory`, such as those
  /// of [LvmTools].
  public CommandRunner commands(Path directory) {
    return new GuestCommandRunner(this, List.of(directory));
  }

  /// Runs a program of the host in the guest, given as its arguments.
  public ExternalTool.Result run(Object... command) {
    return execute(Stream.of(command).map(Object::toString).toList(), TestTimeouts.HANG);
  }

  /// Runs a shell script in the guest; it stops at the first command that fails.
  public ExternalTool.Result shell(String script) {
    return shell(script, TestTimeouts.HANG);
  }

  /// Like [#shell(String)], for a script that normally takes minutes.
  public ExternalTool.Result shell(String script, Duration timeout) {
    return execute(List.of("sh", "-ec", script), timeout);
  }

  private ExternalTool.Result execute(List<String> command, Duration timeout) {
    try {
      var request = begin("", PATH, command, null);
      try {
        request.await(timeout);
      } catch (TimeoutException overdue) {
        throw broken(
            "%s did not end in %s, and last printed:%n%s"
                .formatted(command, timeout, request.lastLines()));
      }
      return new ExternalTool.Result(
          command, request.status(), request.text("stdout"), request.text("stderr"));
    } catch (GuestExitedError gone) {
      throw broken(command + " did not end, and the guest is gone");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw broken(command + " was interrupted");
    }
  }

  /// Starts a program in the guest.
  ///
  /// @param before shell code to run first, in the program's own process
  /// @param path the colon-separated search path
  /// @param command the program and its arguments
  /// @param input the standard input, or null for none
  Request begin(String before, String path, List<String> command, @Nullable ByteBuffer input)
      throws GuestExitedError {
    try {
      var directory = this.directory.resolve("request-" + requestCount.incrementAndGet());
      if (!kernel.isAlive()) {
        throw new GuestExitedError();
      }
      Files.createDirectory(directory);
      var arguments =
          Stream.concat(Stream.of(find(command.getFirst(), path)), command.stream().skip(1))
              .map(UserModeLinuxGuest::quoted)
              .collect(Collectors.joining(" "));
      Files.writeString(directory.resolve("command"), before + "\nset -- " + arguments + "\n");
      if (input == null) {
        Files.createSymbolicLink(directory.resolve("stdin"), Path.of("/dev/null"));
      } else {
        var bytes = new byte[input.remaining()];
        input.duplicate().get(bytes);
        Files.write(directory.resolve("stdin"), bytes);
      }
      var request = new Request(directory, new CompletableFuture<>());
      waiting.put(directory, request.end());
      tell("run", directory);
      return request;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// Resolves a program on the root file system, which the guest shares. Given a bare name, busybox
  /// would run its own applet.
  private static String find(String program, String path) {
    if (program.contains("/")) {
      return program;
    }
    return Stream.of(path.split(":", -1))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst()
        .map(Path::toString)
        .orElse(program);
  }

  private synchronized void tell(String verb, Path request) throws GuestExitedError {
    try {
      toGuest.write(verb + " " + request + "\n");
      toGuest.flush();
    } catch (IOException closed) {
      var gone = new GuestExitedError();
      gone.initCause(closed);
      throw gone;
    }
  }

  /// A command in the guest.
  final class Request {
    private final Path directory;
    private final CompletableFuture<Void> end;

    private Request(Path directory, CompletableFuture<Void> end) {
      this.directory = directory;
      this.end = end;
    }

    private CompletableFuture<Void> end() {
      return end;
    }

    /// Waits for the command to exit.
    void await(Duration deadline) throws TimeoutException, GuestExitedError, InterruptedException {
      try {
        end.get(deadline.toNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException gone) {
        throw (GuestExitedError) gone.getCause();
      }
    }

    /// Asks the command and its descendants to terminate.
    void ask() throws GuestExitedError {
      tell("ask", directory);
    }

    /// Kills the command and its descendants.
    void kill() throws GuestExitedError {
      tell("kill", directory);
    }

    int status() {
      return Integer.parseInt(text("status").strip());
    }

    /// The end of both outputs, which shows how far a hanging command came.
    String lastLines() {
      return Stream.of("stdout", "stderr")
          .map(file -> text(file).lines().toList())
          .flatMap(lines -> lines.stream().skip(Math.max(0, lines.size() - 15)))
          .collect(Collectors.joining("\n"));
    }

    String text(String file) {
      return new String(bytes(file), UTF_8);
    }

    byte[] bytes(String file) {
      try {
        return Files.readAllBytes(directory.resolve(file));
      } catch (IOException failure) {
        throw new AssertionError(
            "no %s in %s:%n%s".formatted(file, directory, kernelLog()), failure);
      }
    }
  }

  static String quoted(String word) {
    return "'" + word.replace("'", "'\\''") + "'";
  }

  /// Returns the guest's kernel log.
  public String kernelLog() {
    try {
      return Files.readString(directory.resolve("kernel.log"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /// Runs a shell script that powers the guest off, waits for that, and returns the kernel log.
  public String powerOffWith(String script) {
    try {
      begin("", PATH, List.of("sh", "-ec", script), null);
    } catch (GuestExitedError gone) {
      throw broken("the guest is already gone");
    }
    waitForEnd();
    var log = kernelLog();
    removeDirectory();
    return log;
  }

  /// Kills the kernel without flushing its caches. Unlike in a real power cut, all data that
  /// reached the disk files is kept.
  public void cutPower() {
    kernel.descendants().forEach(ProcessHandle::destroyForcibly);
    kernel.toHandle().destroyForcibly();
    waitForEnd();
    removeDirectory();
  }

  /// Syncs and powers off the guest without first removing mounts or mappings.
  @Override
  public void close() {
    if (!kernel.isAlive()) {
      removeDirectory();
      return;
    }
    try {
      begin("sync", PATH, List.of("busybox", "poweroff", "-f"), null);
    } catch (GuestExitedError itIsOff) {
      // The guest has already exited.
    }
    waitForEnd();
    removeDirectory();
  }

  private void waitForEnd() {
    try {
      if (!kernel.waitFor(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS)) {
        kernel.descendants().forEach(ProcessHandle::destroyForcibly);
        kernel.toHandle().destroyForcibly();
        throw new AssertionError(
            "the kernel did not power off in %s:%n%s".formatted(TestTimeouts.HANG, kernelLog()));
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while the kernel powered off", interrupted);
    }
  }

  private void removeDirectory() {
    if (!Files.exists(directory)) {
      return;
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
