package io.lumeo.service.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `MountsUnderSystemdIT` prepares a real machine.
class LibvirtHostServiceTest {
  @TempDir private Path etc;
  @TempDir private Path pool;
  private Optional<Path> socket;
  private List<String> missing = List.of();
  private final ScriptedCommandRunner commands =
      ScriptedCommandRunner.answering(command ->
          Collections.disjoint(command.arguments(), missing)
              ? ScriptedCommandRunner.success("")
              : ScriptedCommandRunner.failure(2, ""));

  @BeforeEach
  void createSocket() throws IOException {
    socket = Optional.of(Files.createFile(pool.resolve("nbd.sock")));
    Files.setPosixFilePermissions(socket.get(), PosixFilePermissions.fromString("rw-rw-rw-"));
  }

  @Test
  void repeatingChangesAndRestartsNothing() throws Exception {
    missing = List.of("libvirt-qemu");
    assertThat(prepare(true).user()).isEqualTo("qemu");
    assertThat(etc.resolve("tmpfiles.d/lumeo-qemu.conf"))
        .content()
        .contains("a+ %s - - - - user:qemu:--x\n".formatted(pool.toRealPath()));
    assertThat(prepare(false).changedFiles()).isEmpty();
    assertThat(commands.executed())
        .filteredOn(it -> it.arguments().contains("try-restart"))
        .hasSize(1);
  }

  @Test
  void serverJoinsTheLibvirtGroupOnlyOnRequest() throws Exception {
    assertThat(prepare(false).changedFiles())
        .allSatisfy(file -> assertThat(file).content().doesNotContain("Groups"));
    assertThat(prepare(true).changedFiles().getFirst())
        .content()
        .contains("SupplementaryGroups=libvirt");
  }

  @Test
  void localAppArmorRulesAreKept() throws Exception {
    var profile =
        Files.createDirectories(etc.resolve("apparmor.d/abstractions")).resolve("libvirt-qemu");
    var local =
        Files.createDirectories(etc.resolve("apparmor.d/local/abstractions"))
            .resolve("libvirt-qemu");
    Files.writeString(profile, "#include <local/abstractions/libvirt-qemu>");
    Files.writeString(local, "/srv/iso/* r,");
    prepare(false);
    prepare(false);
    assertThat(local).hasContent("/srv/iso/* r,\n%s rw,\n".formatted(socket.get().toRealPath()));

    Files.writeString(profile, "include if exists <abstractions/libvirt-qemu.d>");
    assertThat(prepare(false).changedFiles())
        .containsExactly(profile.resolveSibling("libvirt-qemu.d/lumeo"));
  }

  @Test
  void rulesFollowAMovedPool(@TempDir Path disk) throws Exception {
    var source = pool.toRealPath();
    var target = Files.createDirectory(disk.toRealPath().resolve("pool"));
    var profile =
        Files.createDirectories(etc.resolve("apparmor.d/abstractions")).resolve("libvirt-qemu");
    Files.writeString(profile, "include if exists <abstractions/libvirt-qemu.d>");
    var service = new LibvirtHostService(etc, commands);
    assertThat(service.referenceTo(source, target)).isEmpty();
    prepare(false);
    assertThat(service.referenceTo(target, source)).as("another pool").isEmpty();
    assertThatThrownBy(() -> service.referenceTo(source, disk.resolve("*")))
        .hasMessageContaining("use only letters");

    missing = List.of("systemd-tmpfiles");
    assertThatThrownBy(service.referenceTo(source, target).orElseThrow().update()::apply)
        .hasMessageContaining("systemd-tmpfiles");
    missing = List.of();
    service.referenceTo(source, target).orElseThrow().update().apply();

    assertThat(etc.resolve("tmpfiles.d/lumeo-qemu.conf"))
        .content()
        .contains("a+ %s -".formatted(target), "a+ %s -".formatted(disk.toRealPath()))
        .doesNotContain(source + " ");
    assertThat(profile.resolveSibling("libvirt-qemu.d/lumeo")).hasContent(target + "/nbd.sock rw,");
    assertThat(service.referenceTo(source, target)).isEmpty();
  }

  @Test
  void nothingIsWrittenIfSomethingIsMissing() throws IOException {
    missing = List.of("libvirt");
    assertThatThrownBy(() -> prepare(true)).hasMessageContaining("install libvirt first");
    Files.delete(socket.get());
    assertThatThrownBy(() -> prepare(false)).hasMessageContaining("start lumeo-server");
    socket = Optional.of(Files.createFile(pool.resolve("*")));
    assertThatThrownBy(() -> prepare(false)).hasMessageContaining("use only letters");
    socket = Optional.empty();
    assertThatThrownBy(() -> prepare(false)).hasMessageContaining("no packaged pool");
    assertThat(etc).isEmptyDirectory();
  }

  private LibvirtHostService.PreparedHost prepare(boolean allowFreeze) throws Exception {
    return new LibvirtHostService(etc, commands).prepare(socket, Optional.empty(), allowFreeze);
  }
}
