package io.lumeo.ceph;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.testing.rig.CephTestCluster;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// A client of a real Ceph with a kernel of its own, which maps images by its RBD client or by
/// `rbd-nbd`. A guest is slow, so what only asks or tells the cluster runs on this host.
record RbdClientVm(CephTestCluster rig, UserModeLinuxGuest guest)
    implements CommandRunner, AutoCloseable {
  private static final Set<String> PROGRAMS = Set.of("rbd", "rados", "ceph");

  static RbdClientVm boot(CephTestCluster rig) throws IOException {
    var host = new RbdClientVm(rig, UserModeLinuxGuest.bootConnected());
    try {
      host.guest.loadRbd();
      // The guest does not see a directory in this host's memory. A mount there would be missing
      // from the namespace of the newer Ceph.
      host.shell("mkdir -p " + host.file("conf").getParent());
      for (var file : List.of(host.file("conf"), host.file("keyring"))) {
        host.shell(
            "[ -e %1$s ] || cat >%1$s <<'END'\n%2$s\nEND".formatted(file, Files.readString(file)));
      }
      return host;
    } catch (IOException | AssertionError e) {
      host.close();
      throw e;
    }
  }

  private Path file(String option) {
    return Path.of(rig.options().get(option));
  }

  static String mountPoint(String image) {
    return "/mnt/of " + image;
  }

  /// Maps an image, and mounts a new file system of it at its [#mountPoint].
  ///
  /// @param deviceType `krbd`, or once `nbd`
  void mountNew(String spec, String deviceType, String fileSystem) throws Exception {
    var options = new ArrayList<>(List.of("device", "map", "--device-type", deviceType, spec));
    if (deviceType.equals("krbd")) {
      options.addAll(List.of("--options", "noudev,ms_mode=crc"));
    }
    var client = new CephClient(this, CephSettings.of("ceph", rig.options()));
    var device = client.expectSuccess(HostCommand.of(client.rbd(options.toArray(String[]::new))));
    shell(
        "mkfs.%1$s -q %2$s %3$s; mkdir '%4$s'; mount %3$s '%4$s'"
            .formatted(
                fileSystem,
                fileSystem.equals("xfs") ? "--unsupported" : "", // so small
                device.strip(),
                mountPoint(spec.replaceAll(".*/", ""))));
  }

  /// Has a writer add a line to the file `count` of one image, then to that of the other, and so
  /// on. It never syncs.
  void startCounting(String one, String other) {
    shell(
        "while echo >>'%s/count' && echo >>'%s/count'; do sleep 0.05; done &"
            .formatted(mountPoint(one), mountPoint(other)));
    awaitCounted(other, 1);
  }

  void awaitCounted(String image, long lines) {
    shell(
        "until [ \"$(wc -l <'%s/count')\" -ge %d ]; do sleep 0.1; done"
            .formatted(mountPoint(image), lines));
  }

  void shell(String script) {
    guest.shell(script).expectSuccess();
  }

  @Override
  public String host() {
    return guest.commands().host();
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    boolean isOfTheCluster =
        PROGRAMS.contains(command.program()) && !command.arguments().contains("device");
    return (isOfTheCluster ? rig.commands() : rig.commands(guest.commands())).run(command);
  }

  /// Without a shutdown, which would wait for what a failed test has left frozen.
  @Override
  public void close() {
    guest.cutPower();
  }
}
