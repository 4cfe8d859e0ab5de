package io.lumeo.server.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.ExitCode;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.node.SameHostDatanodeClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo cluster verify`, also installed as `datanode-verify`: checks the datanodes on this
/// machine, typically from cron.
@Command(
    footer = {
      "",
      "The exit code is 14 if damage was found, even if it was repaired, and 15 if a"
          + " datanode could not be checked. The scrub continues after Ctrl-C; 'lumeo cluster"
          + " scrub --stop' stops it."
    })
public final class DatanodeVerifyCommand implements Callable<Integer> {
  private static final Path CONFIGURATIONS = Path.of("/etc/lumeofs");
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

  private final CliConsole console;
  private long lastReportNanos = System.nanoTime();

  @Option(
      names = {"-config", "--config"},
      paramLabel = "FILE",
      description =
          "A datanode's configuration (default: each datanode*.yaml and datanode*.json in /etc/lumeofs).")
  private List<Path> files = new ArrayList<>();

  @Option(
      names = {"-checksum", "--checksum"},
      description = "Read all data and verify its checksums (default: report only known damage).")
  private boolean checksum;

  public DatanodeVerifyCommand(CliConsole console) {
    this.console = console;
  }

  @Override
  public Integer call() throws IOException {
    boolean damaged = false;
    boolean unchecked = false;
    for (var file : files.isEmpty() ? installed() : files) {
      var configuration = NodeConfiguration.read(file, PeerIdentity.Role.DATANODE);
      try (var datanode = new SameHostDatanodeClient(configuration)) {
        damaged |= !isClean(configuration.id(), datanode);
      } catch (ClusterException e) {
        unchecked = true;
        console.warn("%s could not be checked: %s".formatted(configuration.id(), e.getMessage()));
      }
    }
    return (damaged ? ExitCode.DAMAGED : unchecked ? ExitCode.UNREACHABLE : ExitCode.OK).code();
  }

  private boolean isClean(String node, SameHostDatanodeClient datanode) throws IOException {
    var damage = new ArrayList<String>();
    var cleanMessage = "no damage is known";
    if (checksum) {
      var scrub = datanode.scrub(bytes -> printProgress(node, bytes));
      cleanMessage = "no damage in " + HumanFormat.bytes(scrub.checkedBytes());
      if (scrub.damagedBlocks() > 0) {
        damage.add("damaged blocks found: " + scrub.damagedBlocks());
      }
    }
    damage.addAll(datanode.knownDamage());
    console.print(
        damage.isEmpty()
            ? "%s: %s\n".formatted(node, cleanMessage)
            : "%s: %s; the cluster repairs this from other replicas, see '%s'\n"
                .formatted(
                    node, String.join("; ", damage), RemedyAction.SHOW_CLUSTER.of().command()));
    return damage.isEmpty();
  }

  private void printProgress(String node, long checkedBytes) {
    if (System.nanoTime() - lastReportNanos > REPORT_INTERVAL.toNanos()) {
      lastReportNanos = System.nanoTime();
      console.print("%s: %s checked so far\n".formatted(node, HumanFormat.bytes(checkedBytes)));
    }
  }

  private static List<Path> installed() throws IOException {
    var found = new TreeSet<Path>();
    if (Files.isDirectory(CONFIGURATIONS)) {
      try (var files = Files.newDirectoryStream(CONFIGURATIONS, "datanode*.{yaml,json}")) {
        files.forEach(found::add);
      }
    }
    if (found.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no configuration of a datanode; specify a file with -config"
              .formatted(CONFIGURATIONS));
    }
    return List.copyOf(found);
  }
}
