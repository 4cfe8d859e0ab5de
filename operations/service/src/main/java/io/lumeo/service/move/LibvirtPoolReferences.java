package io.lumeo.service.move;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.host.PoolReference;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds the libvirt domains whose disks use a socket in a pool's directory.
record LibvirtPoolReferences(CommandRunner commands, Consumer<String> warnings) {
  private static final Pattern SOCKET = Pattern.compile("(?<= socket=')[^']+");

  List<PoolReference> find(Path source, Path target) throws IOException, InterruptedException {
    var references = new ArrayList<PoolReference>();
    try {
      if (!commands.run(HostCommand.of("sh", "-c", "command -v virsh")).succeeded()) {
        return references;
      }
      for (var name :
          virsh("list", "--all", "--persistent", "--name")
              .lines()
              .filter(line -> !line.isBlank())
              .toList()) {
        if (relocated(name, source, target).isPresent()) {
          references.add(
              new PoolReference(
                  "the libvirt domain " + name, false, () -> redefine(name, source, target)));
        }
      }
    } catch (HostCommandException | StorageException.Unavailable failure) {
      warnings.accept(
          "warning: cannot list the libvirt domains, so any that use the pool are not updated: "
              + failure.getMessage());
    }
    return references;
  }

  private void redefine(String name, Path source, Path target)
      throws IOException, InterruptedException {
    var xml = relocated(name, source, target);
    if (xml.isEmpty()) {
      return;
    }
    var file = Files.createTempFile("lumeo-domain-", ".xml");
    try {
      virsh("define", Files.writeString(file, xml.get()).toString());
    } finally {
      Files.delete(file);
    }
    if (!virsh("domstate", "--domain", name).strip().equals("shut off")) {
      warnings.accept(
          "until it is shut down, domain %s keeps %s busy, and needs it to reconnect after a restart of the server"
              .formatted(name, source));
    }
  }

  /// The domain's new definition; empty if it does not change.
  private Optional<String> relocated(String name, Path source, Path target)
      throws IOException, InterruptedException {
    var xml = virsh("dumpxml", "--inactive", "--security-info", "--domain", name);
    var result = new StringBuilder();
    var sockets = SOCKET.matcher(xml);
    while (sockets.find()) {
      sockets.appendReplacement(
          result,
          Matcher.quoteReplacement(
              PoolReference.relocate(Path.of(sockets.group()), source, target).toString()));
    }
    return Optional.of(sockets.appendTail(result).toString()).filter(text -> !text.equals(xml));
  }

  private String virsh(String... arguments)
      throws StorageException.Unavailable, InterruptedException {
    try {
      var result =
          commands.run(
              HostCommand.of(Stream.concat(Stream.of("virsh"), Stream.of(arguments)).toList()));
      if (!result.succeeded()) {
        throw new StorageException.Unavailable(
            "virsh %s failed: %s".formatted(arguments[0], result.errorLine()));
      }
      return result.stdout();
    } catch (HostCommandException e) {
      throw new StorageException.Unavailable(String.valueOf(e.getMessage()), e);
    }
  }
}
