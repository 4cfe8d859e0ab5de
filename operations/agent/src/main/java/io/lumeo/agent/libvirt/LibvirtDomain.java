package io.lumeo.agent.libvirt;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import java.util.ArrayList;
import java.util.List;

/// A libvirt domain. Its methods throw [StorageException.CommandFailed] if `virsh` fails.
///
/// @param commands runs `virsh`
/// @param uri the libvirt connection
/// @param name the domain's name or uuid
public record LibvirtDomain(CommandRunner commands, String uri, String name) {
  /// Whether a domain has a guest, and whether that executes.
  public enum State {
    RUNNING,
    PAUSED,
    SHUT_OFF
  }

  /// Reads the state.
  ///
  /// @throws StorageException if libvirt is unreachable or has no such domain
  public State state() throws StorageException {
    return switch (virsh("domstate").strip()) {
      case "shut off" -> State.SHUT_OFF;
      case "paused" -> State.PAUSED;
      default -> State.RUNNING;
    };
  }

  /// Lists the writable disks.
  ///
  /// @throws StorageException if libvirt is unreachable or has no such domain
  public List<DomainDisk> disks() throws StorageException {
    return DomainDisk.parse(virsh("dumpxml"));
  }

  /// Runs a `virsh` command on this domain, and returns its output.
  public String virsh(String command, String... options) throws StorageException {
    var arguments = new ArrayList<>(List.of("virsh", "--connect", uri, command, "--domain", name));
    arguments.addAll(List.of(options));
    try {
      var result = commands.run(HostCommand.of(arguments));
      if (!result.succeeded()) {
        throw failure(command, result.stderr());
      }
      return result.stdout();
    } catch (HostCommandException e) {
      throw failure(command, String.valueOf(e.getMessage()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new StorageException.Cancelled("virsh %s was interrupted".formatted(command));
    }
  }

  private StorageException failure(String command, String output) {
    return new StorageException.CommandFailed(
        "virsh %s failed for domain %s at %s: %s".formatted(command, name, uri, oneLine(output)));
  }

  /// Joins the lines of an error of `virsh`.
  static String oneLine(String output) {
    return output.replace("error: ", "").strip().replaceAll("\\s*\n\\s*", ": ");
  }
}
