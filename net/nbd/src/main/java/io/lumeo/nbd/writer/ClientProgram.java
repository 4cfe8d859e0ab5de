package io.lumeo.nbd.writer;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/// The kind of program at the other end of a connection. NBD does not tell a server whether a
/// client reconnects, or on which machine it runs. Only a program that is listed here is spared the
/// cost of the worst case.
public enum ClientProgram {
  /// Lumeo's commands, which run as `java`, and the programs built on libnbd. They cannot
  /// reconnect.
  COPY_TOOL,

  /// QEMU's system emulator: a [#LOCAL_CONSUMER] that is a guest with any export name.
  VIRTUAL_MACHINE,

  /// It may reconnect, and uses the data on this machine.
  LOCAL_CONSUMER,

  /// It may reconnect, and export the data to another machine.
  QEMU_SERVER,

  /// Anything else, such as a tunnel, a client over TCP, or a process that `/proc` hides.
  UNKNOWN;

  private static final Set<String> COPY_TOOLS =
      Set.of("fio", "java", "nbdcopy", "nbddump", "nbdfuse", "nbdinfo", "nbdublk");
  private static final Set<String> LOCAL_CONSUMERS = Set.of("nbd-client", "qemu-img", "qemu-io");

  /// Identifies a process of this host by its name.
  ///
  /// @param pid 0 if it is unknown
  public static ClientProgram ofProcess(long pid) {
    return nameOf(pid).map(ClientProgram::named).orElse(UNKNOWN);
  }

  /// Whether it may reconnect and then rely on its completed writes.
  boolean mayReconnect() {
    return this != COPY_TOOL;
  }

  /// Whether it is known to resume a lost connection, and to announce any other end of one.
  public boolean resumesLostConnections() {
    return this == VIRTUAL_MACHINE || this == LOCAL_CONSUMER || this == QEMU_SERVER;
  }

  /// Whether the user of its data may outlive a power failure of this machine.
  boolean mayServeAnotherMachine() {
    return this == QEMU_SERVER || this == UNKNOWN;
  }

  private static ClientProgram named(String name) {
    if (COPY_TOOLS.contains(name)) {
      return COPY_TOOL;
    } else if (LOCAL_CONSUMERS.contains(name)) {
      return LOCAL_CONSUMER;
    } else if (name.startsWith("qemu-system-") || name.equals("qemu-kvm") || name.equals("kvm")) {
      return VIRTUAL_MACHINE;
    }
    return name.startsWith("qemu-") ? QEMU_SERVER : UNKNOWN;
  }

  /// Empty if the process is gone or hidden.
  private static Optional<String> nameOf(long pid) {
    try {
      return Optional.of(
          Files.readString(Path.of("/proc/" + pid, "comm"), StandardCharsets.ISO_8859_1).strip());
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
