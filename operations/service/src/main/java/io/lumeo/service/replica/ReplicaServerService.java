package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.remote.PoolEndpoint;
import io.lumeo.service.remote.PoolRequestServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Serves this machine's pools to a Lumeo that has come over SSH.
public record ReplicaServerService(LocalServiceContext context) {
  /// Serves one client until it leaves. It gets the pool of the context's directory if that names
  /// one, and otherwise any.
  ///
  /// @param sender restricts the client to adding copies under this name
  public void serve(InputStream in, OutputStream out, Optional<String> sender)
      throws IOException, InterruptedException {
    if (sender.isPresent() && context.selector().directory().isEmpty()) {
      throw new StorageException.InvalidArgument("--sender needs the pool's directory; add --dir");
    }
    new PoolRequestServer(in, out, directory -> open(directory, sender)).run();
  }

  private PoolEndpoint open(Path requested, Optional<String> sender) throws IOException {
    var directory = context.selector().directory().map(Path::toAbsolutePath).orElse(requested);
    if (!requested.isAbsolute() || !isSame(directory.normalize(), requested.normalize())) {
      throw new StorageException.Denied(
          "this SSH key is for the pool in %s, not for %s"
              .formatted(directory, HumanFormat.sanitize(requested.toString())));
    }
    return new LocalPoolEndpoint(context, directory.normalize(), sender);
  }

  private static boolean isSame(Path one, Path other) throws IOException {
    return one.equals(other)
        || (Files.exists(one) && Files.exists(other) && Files.isSameFile(one, other));
  }
}
