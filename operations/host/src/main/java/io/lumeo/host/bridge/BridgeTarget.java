package io.lumeo.host.bridge;

import io.lumeo.host.kernel.ServerCalls;
import io.lumeo.nbd.client.LocalNbdExport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;

/// The file that names a bridge's export. It is read for each connection, because a pool can move.
record BridgeTarget(Path path) {
  void write(LocalNbdExport export) throws IOException {
    var fields = new Properties();
    fields.setProperty("socket", export.socket().toString());
    fields.setProperty("name", export.name());
    Optional.ofNullable(export.owner()).ifPresent(owner -> fields.setProperty("owner", owner));
    var draft = Files.createTempFile(path.resolveSibling("."), "target", null);
    try (var out = Files.newBufferedWriter(draft)) {
      fields.store(out, null);
    }
    Files.move(draft, path, StandardCopyOption.ATOMIC_MOVE);
  }

  LocalNbdExport read() throws IOException {
    var fields = new Properties();
    try (var in = Files.newBufferedReader(path)) {
      fields.load(in);
    }
    return new LocalNbdExport(
        Path.of(Objects.requireNonNull(fields.getProperty("socket"))),
        Objects.requireNonNull(fields.getProperty("name")),
        fields.getProperty("owner"));
  }

  LocalNbdExport.NegotiatedSocket connect() throws IOException {
    return ServerCalls.withTimeout(read()::connectForKernel);
  }
}
