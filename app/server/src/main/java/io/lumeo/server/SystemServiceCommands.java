package io.lumeo.server;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.host.ShutdownUnmounter;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.PoolDirectoryLocator;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.pool.LibvirtHostService;
import io.lumeo.service.pool.PoolUnitService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo service`: runs `lumeo up` as a systemd service.
@Command(name = "service", synopsisSubcommandLabel = "COMMAND")
final class SystemServiceCommands {
  /// As in `lumeofs-gateway.service`.
  private static final Path GATEWAY_CONFIG = Path.of("/etc/lumeofs/gateway.yaml");

  private final ProcessEnvironment environment;
  private final CliConsole console;

  SystemServiceCommands(ProcessEnvironment environment, CliConsole console) {
    this.environment = environment;
    this.console = console;
  }

  @Command(
      name = "install",
      description = "Serve a pool now and at every boot, as the owner of its directory.")
  void install(
      @Parameters(paramLabel = "DIR", arity = "0..1", description = PoolLocationOptions.DIRECTORY)
          @Nullable Path directory,
      @Mixin ListenOptions listen)
      throws IOException, InterruptedException {
    var launcher = Path.of(console.command()).toAbsolutePath().normalize();
    var unit = PoolUnitService.ofHost().install(orDefault(directory), launcher, listen.arguments());
    console.print(
        "%s is running as user %s, and starts at every boot%n".formatted(unit.name(), unit.user()));
  }

  @Command(name = "uninstall", description = "Stop and remove a pool's service, and keep the pool.")
  void uninstall(
      @Parameters(paramLabel = "DIR", arity = "0..1", description = PoolLocationOptions.DIRECTORY)
          @Nullable Path directory)
      throws IOException, InterruptedException {
    var name = PoolUnitService.ofHost().uninstall(orDefault(directory));
    console.print("stopped and removed %s; the pool is unchanged%n".formatted(name));
  }

  @Command(
      name = "prepare-libvirt",
      description = {
        "Let libvirt's guests use the volumes of the packaged server or gateway.",
        "Restarts the server once. Each volume still needs 'lumeo volume grant'."
      })
  void prepareLibvirt(
      @Option(
              names = "--allow-freeze",
              description =
                  "Also let policies freeze guests. This adds the server to the group libvirt, which is equivalent to root.")
          boolean allowFreeze)
      throws IOException, InterruptedException {
    var host = LibvirtHostService.ofHost().prepare(serverSocket(), gatewaySocket(), allowFreeze);
    host.changedFiles().forEach(file -> console.print("wrote %s%n".formatted(file)));
    console.print(
        "this host is prepared for libvirt; give a volume to its guests with:%n  %s%n"
            .formatted(RemedyAction.GRANT_TO_USER.of("", host.user()).command()));
  }

  @Command(
      name = "shutdown",
      description = "Release all attached volumes; systemd runs this at shutdown.")
  void shutdown() throws IOException {
    if (!ShutdownUnmounter.run(console::warn)) {
      console.print("the machine is not shutting down, so the volumes stay attached\n");
    }
  }

  private Optional<Path> serverSocket() throws IOException {
    return ConfigurationFile.readIfPresent(environment.defaultConfiguration(), environment)
        .flatMap(configuration -> configuration.server().pool())
        .map(UpCommand::socketOf);
  }

  private static Optional<Path> gatewaySocket() throws IOException {
    return Files.exists(GATEWAY_CONFIG)
            && NodeConfiguration.read(GATEWAY_CONFIG, PeerIdentity.Role.GATEWAY).role()
                instanceof NodeConfiguration.GatewayConfig gateway
        ? Optional.of(gateway.nbdSocket())
        : Optional.empty();
  }

  private Path orDefault(@Nullable Path directory) throws IOException {
    return directory == null
        ? PoolDirectoryLocator.defaultDirectory(environment.variables())
        : directory;
  }
}
