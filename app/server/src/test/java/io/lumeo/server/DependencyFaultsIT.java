package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.ListenAddress;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.lang.management.ManagementFactory;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Breaks each [dependency][ServerDependency] of a server in every way. Its volume keeps flushing,
/// the fault is named and clears by itself, policies go on, and the server can be stopped. Needs
/// root.
///
/// `-Dcells=REGEX` selects cells.
@Execution(ExecutionMode.CONCURRENT)
class DependencyFaultsIT {
  /// The settings with a path or an address that need no row.
  private static final Set<String> OTHER_SETTINGS =
      Set.of(
          // The pool's own files.
          "ServedPool.directory",
          // Other addresses of OTHER_SYSTEM; UnreliableHostTest makes their commands fail and hang.
          "RemoteLvm.destination",
          "HostShell.destination",
          "MigrationSettings.address",
          // OTHER_SYSTEM on another machine; ReplicationOverSshIT breaks its link and its server.
          "RemotePool.destination",
          "RemotePool.directory",
          // Only one run of a policy uses these, and reports its own failure.
          "CommandHook.command",
          "RepositorySettings.caBundle",
          "SnapshotVerificationSettings.manifest",
          "SnapshotVerificationSettings.sentinels",
          "VolumeTarget.mountPoint");

  /// The runner has namespaces of its own, so that its dead mounts block no other test.
  @TestFactory
  Stream<DynamicTest> volumesSurviveEveryFault(@TempDir Path results) {
    var command =
        new ArrayList<>(
            List.of(
                "unshare",
                "--mount",
                "--net",
                "sh",
                "-c",
                "busybox ifconfig lo up && exec \"$@\"",
                "sh"));
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    ExternalTool.of(command)
        .within(TestTimeouts.LONG_JOB)
        .run(
            // Each server trims the heap, which here is that of all of them.
            "-XX:+DisableExplicitGC",
            "-Djdk.virtualThreadScheduler.parallelism=1",
            "-Djdk.virtualThreadScheduler.maxPoolSize=1",
            "-Dcells=" + System.getProperty("cells", ".*"),
            "-cp",
            System.getProperty("java.class.path"),
            DependencyFaultRunner.class.getName(),
            results)
        .expectSuccess();
    return ServerDependency.cells().stream()
        .map(cell ->
            DynamicTest.dynamicTest(
                cell.toString(),
                () -> assertThat(Files.readString(results.resolve(cell.toString()))).isEmpty()));
  }

  @Test
  void everyPathAndAddressInTheConfigurationHasARow() {
    var found = new TreeSet<String>();
    collect(Configuration.class, "", new HashSet<>(), found);

    var inTable =
        Stream.of(ServerDependency.values())
            .flatMap(row -> Stream.of(row.settings.split(" ", -1)))
            .filter(name -> !name.isEmpty());
    assertThat(found)
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(inTable, OTHER_SETTINGS.stream()).toList());
  }

  private static void collect(Type type, String setting, Set<Type> seen, Set<String> found) {
    if (Set.of(Path.class, URI.class, ListenAddress.class).contains(type)
        || (type.equals(String.class)
            && setting.matches(".*[.](address|server|destination|command|argv|url)"))) {
      found.add(setting);
    } else if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments())
          .forEach(argument -> collect(argument, setting, seen, found));
    } else if (type instanceof Class<?> kind && seen.add(kind)) {
      if (kind.isSealed()) {
        Stream.of(kind.getPermittedSubclasses())
            .forEach(variant -> collect(variant, setting, seen, found));
      } else if (kind.isRecord()) {
        for (var component : kind.getRecordComponents()) {
          collect(
              component.getGenericType(),
              kind.getSimpleName() + "." + component.getName(),
              seen,
              found);
        }
      }
    }
  }
}
