package io.lumeo.service.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Network namespaces by the kernel's names, such as `net:[4026531840]`. Each has a 127.0.0.1 of
/// its own.
public final class NetworkNamespace {
  /// That of this process; null on a kernel that has none.
  public static final @Nullable String OWN = read("self");

  private NetworkNamespace() {}

  /// That of a process; null if it is gone, or hidden from the caller.
  public static @Nullable String of(long pid) {
    return read(Long.toString(pid));
  }

  private static @Nullable String read(String process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc", process, "ns/net")).toString();
    } catch (IOException _) {
      return null; // the kernel does not tell
    }
  }
}
