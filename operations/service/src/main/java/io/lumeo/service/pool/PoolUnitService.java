package io.lumeo.service.pool;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.host.PoolReference;
import io.lumeo.host.StorageDirectories;
import io.lumeo.host.StorageUnits;
import io.lumeo.host.VolumeMounter;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Installs and removes the systemd service that runs `lumeo up` for a pool's directory.
///
/// Each pool gets a complete unit file instead of a template, because its user and the location of
/// Lumeo differ. Mounts are ordered after the unit by its name.
public final class PoolUnitService {
  public static final PoolUnitService SYSTEM =
      new PoolUnitService(Path.of("/etc/systemd/system"), LocalCommandRunner.direct());

  private static final String ROOT = "root";

  private final Path unitDirectory;
  private final SystemdControl systemd;

  /// An installed service.
  ///
  /// @param user the owner of the pool's directory, who runs the server
  public record InstalledUnit(String name, String user) {}

  PoolUnitService(Path unitDirectory, CommandRunner commands) {
    this.unitDirectory = unitDirectory;
    this.systemd = new SystemdControl(commands);
  }

  /// The service for this host's systemd.
  ///
  /// @throws StorageException if systemd is not running, or the caller is not root
  public static PoolUnitService ofHost() throws StorageException {
    SystemdControl.requireAvailable();
    return SYSTEM;
  }

  /// Writes the unit, and starts it now and at every boot. An existing unit is replaced and
  /// restarted. If the server does not start, the previous state is restored.
  ///
  /// @param launcher the absolute path of `bin/lumeo`
  /// @param options more arguments for the server
  /// @throws StorageException.Busy if another process serves the pool
  /// @throws IOException if there is no pool, or the server does not start
  public InstalledUnit install(Path directory, Path launcher, List<String> options)
      throws IOException, InterruptedException {
    PoolDirectoryLocator.rejectCluster(directory);
    if (!StorageDirectories.containsPool(directory)) {
      throw new StorageException.NotFound(
          "no pool found in %s; specify the directory of an existing pool".formatted(directory));
    }
    var pool = directory.toRealPath();
    var user = Files.getOwner(pool).getName();
    var unit = new InstalledUnit(StorageUnits.ofPool(pool), user);
    requireNoOtherServer(pool, unit.name());

    var file = unitDirectory.resolve(unit.name());
    var previous = Files.exists(file) ? Files.readString(file) : null;
    if (!start(unit.name(), unitText(pool, unit.user(), launcher, options))) {
      if (previous == null) {
        remove(unit.name());
      } else {
        start(unit.name(), previous);
      }
      throw new StorageException.Unavailable(
          ("the server for %s did not start as user %s, so the change was undone; see"
                  + " \"journalctl -u '%s'\", and use --rest if another server has its port")
              .formatted(pool, unit.user(), unit.name()));
    }
    systemd.runChecked("systemctl", "enable", unit.name());
    return unit;
  }

  /// Stops and removes the unit, and returns its name. The pool stays, and need not exist.
  ///
  /// @throws IOException if there is no such unit, a volume is attached, or systemd fails
  public String uninstall(Path directory) throws IOException, InterruptedException {
    var pool =
        Files.exists(directory) ? directory.toRealPath() : directory.toAbsolutePath().normalize();
    var name = StorageUnits.ofPool(pool);
    if (Files.notExists(unitDirectory.resolve(name))) {
      throw new StorageException.NotFound(
          "no service is installed for %s; list them with \"systemctl list-unit-files 'lumeo-pool@*'\""
              .formatted(pool));
    }
    VolumeMounter.requireNoAttachment(pool);
    remove(name);
    return name;
  }

  /// The service of a pool that moves, if it has one.
  public Optional<PoolReference> referenceTo(Path source, Path target) {
    var name = StorageUnits.ofPool(source);
    return Files.exists(unitDirectory.resolve(name))
        ? Optional.of(
            new PoolReference(
                "the service %s, which becomes %s".formatted(name, StorageUnits.ofPool(target)),
                true,
                () -> move(source, target)))
        : Optional.empty();
  }

  /// A running unit cannot be renamed. Until the next boot, the server therefore keeps its old
  /// name, in a runtime unit that no longer needs the old disk and gives way to the new one.
  private void move(Path source, Path target) throws IOException, InterruptedException {
    var old = StorageUnits.ofPool(source);
    var name = StorageUnits.ofPool(target);
    var text =
        Files.readString(unitDirectory.resolve(old))
            .replaceAll(
                "(?<=[\"=])" + Pattern.quote(source.toString().replace("%", "%%")) + "(?=[/\"])",
                Matcher.quoteReplacement(target.toString().replace("%", "%%")));
    write(unitDirectory, name, text);
    if (Files.isDirectory(unitDirectory.resolve(old + ".d"))) {
      systemd.runChecked(
          "cp",
          "-aT",
          unitDirectory.resolve(old + ".d").toString(),
          unitDirectory.resolve(name + ".d").toString());
    }
    if (systemd.run("systemctl", "is-enabled", old).succeeded()) {
      systemd.runChecked("systemctl", "enable", name);
    }
    for (var unit : Stream.concat(Stream.of(old), predecessors(old).stream()).toList()) {
      if (!unit.equals(name) && systemd.run("systemctl", "is-active", unit).succeeded()) {
        write(
            SystemdControl.RUNTIME_UNITS,
            unit,
            text
                + "\n[Unit]\nConflicts=%1$s\nBefore=%1$s\nStopPropagatedFrom=%1$s\n"
                    .formatted(name));
      }
    }
    systemd.runChecked("systemctl", "disable", "--no-reload", old);
    Files.delete(unitDirectory.resolve(old));
    systemd.runChecked("sync", "--file-system", unitDirectory.toString());
    systemd.runChecked("systemctl", "daemon-reload");
  }

  /// The runtime units that earlier moves have left in the place of a unit.
  private static List<String> predecessors(String name) throws IOException {
    var names = new ArrayList<String>();
    try (var units =
        Files.newDirectoryStream(SystemdControl.RUNTIME_UNITS, "lumeo-pool@*.service")) {
      for (var unit : units) {
        if (Files.readAllLines(unit).contains("StopPropagatedFrom=" + name)) {
          names.add(String.valueOf(unit.getFileName()));
        }
      }
    }
    return names;
  }

  private static void write(Path units, String name, String text) throws IOException {
    try (var directory = TrustedDirectory.open(units)) {
      directory.write(name, text.getBytes(StandardCharsets.UTF_8), TrustedDirectory.READABLE);
      directory.flush();
    }
  }

  private void requireNoOtherServer(Path pool, String name)
      throws IOException, InterruptedException {
    var server = RunningServerInfo.find(pool);
    if (server.isPresent() && !systemd.run("systemctl", "is-active", name).succeeded()) {
      throw new StorageException.Busy(
          "%s is served by process %d; stop it and try again (mounted volumes pause meanwhile)"
              .formatted(pool, server.get().pid()));
    }
  }

  private boolean start(String name, String text) throws IOException, InterruptedException {
    write(unitDirectory, name, text);
    systemd.runChecked("systemctl", "daemon-reload");
    return systemd.run("systemctl", "restart", name).succeeded();
  }

  private void remove(String name) throws IOException, InterruptedException {
    systemd.runChecked("systemctl", "disable", "--now", name);
    Files.delete(unitDirectory.resolve(name));
    systemd.runChecked("systemctl", "daemon-reload");
  }

  private static String unitText(Path pool, String user, Path launcher, List<String> options)
      throws StorageException {
    var command =
        Stream.concat(Stream.of(launcher.toString(), "up", pool.toString()), options.stream())
            .toList();
    if (command.stream().anyMatch(word -> word.matches("(?s).*[\\p{Cntrl}\"\\\\].*"))) {
      throw new StorageException.InvalidArgument(
          "a service's paths cannot contain control characters, double quotes or backslashes; rename them");
    }
    return """
    # Generated by Lumeo. Make changes with 'systemctl edit'.
    [Unit]
    Description=Lumeo: pool in %%f
    Documentation=man:lumeo-service(1)
    RequiresMountsFor=%s
    # Without the pool's disk, the server would create a new pool.
    AssertPathExists=%s
    # By default, multi-user.target would wait for a missing disk too.
    DefaultDependencies=no
    Conflicts=shutdown.target
    Before=shutdown.target
    After=basic.target network.target lumeo-helper.service
    Wants=%s

    [Service]
    Type=notify
    NotifyAccess=all
    User=%s
    Environment=%s
    ExecStart=:%s
    ExecReload=/bin/kill -HUP $MAINPID
    Restart=on-failure
    RestartSec=5
    TimeoutStartSec=5min
    TimeoutStopSec=5min
    WatchdogSec=10min
    KillMode=mixed
    OOMScoreAdjust=-900

    [Install]
    WantedBy=multi-user.target
    """
        .formatted(
            quoted(pool.toString()),
            PoolFiles.in(pool).metadata().toString().replace("%", "%%"),
            user.equals(ROOT) ? "" : StorageUnits.HELPER,
            user,
            quoted("JAVA_HOME=" + System.getProperty("java.home")),
            command.stream().map(PoolUnitService::quoted).collect(Collectors.joining(" ")));
  }

  private static String quoted(String word) {
    return StorageUnits.quoted(word.replace("%", "%%"));
  }
}
