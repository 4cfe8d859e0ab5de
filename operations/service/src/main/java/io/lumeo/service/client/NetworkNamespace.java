package io.lumeo.service.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Network namespaces by the kernel's names, such as `net:[4026531840]`. Each has a 127.0.0.1 of
/// its own.
public final class NetworkNamespace {
  /// The namespace of this process; null if the kernel has no network namespaces.
  public static final @Nullable String CURRENT = read("self");

  private NetworkNamespace() {}

  /// The namespace of a process; null if the process has exited or is hidden from the caller.
  public static @Nullable String of(long pid) {
    return read(Long.toString(pid));
  }

  private static @Nullable String read(String process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc", process, "ns/net")).toString();
    } catch (IOException _) {
      return null; // not available
    }
  }
}
