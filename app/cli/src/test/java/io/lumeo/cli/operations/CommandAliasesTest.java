package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.lvm.HostFixture;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that commands a new user is likely to guess either work or suggest the right command.
class CommandAliasesTest {
  @TempDir Path directory;
  private HostFixture lumeo;

  @BeforeEach
  void standInAnEmptyDirectory() {
    lumeo = new HostFixture(directory, HostFixture.example());
    lumeo.now = Instant.now(); // snapshot timestamps come from the system clock
    lumeo.hasLvm = false;
    lumeo.environment.put("PWD", directory.toString());
  }

  private void makePhotos() {
    lumeo.ok("pool create --data-size 64M --dir " + directory.resolve("lumeo-data"));
    lumeo.ok("create photos 4M");
  }

  private String paste(String output, String command) {
    var line = output.lines().filter(it -> it.contains(command)).findFirst().orElseThrow();
    return lumeo.ok(line.substring(line.indexOf(command)));
  }

  @Test
  void listsWithoutPoolPrintGettingStartedHint() {
    for (var list : List.of("ls", "df", "status", "forecast")) {
      var outcome = lumeo.run(list);
      assertThat(outcome.exitCode()).as(list).isZero();
      assertThat(outcome.out()).as(list).hasLineCount(1);
      assertThat(outcome.err()).as(list).hasLineCount(1).contains("create one with 'lumeo up'");
      lumeo.ok(list + " -o json");
    }
  }

  @Test
  void theHabitsOfUnixWork() {
    makePhotos();
    lumeo.ok("snapshot create photos monday");
    assertThat(lumeo.ok("ls")).contains("\nphotos ").isEqualTo(lumeo.ok("--debug ls"));
    assertThat(lumeo.ok("ls -l")).isEqualTo(lumeo.ok("volume list -o wide"));
    assertThat(lumeo.ok("ls -la")).contains("UUID", "photos@monday");
    assertThat(lumeo.ok("df -h")).isEqualTo(lumeo.ok("pool list"));
    assertThat(lumeo.ok("ls -h")).startsWith("Usage: lumeo volume list");

    lumeo.ok("create a 4M");
    lumeo.ok("create b 4M");
    lumeo.fails(3, "volume typo does not exist", "rm a typo");
    lumeo.fails(2, "are on different systems", "rm a local:b");
    lumeo.fails(3, "volume -f does not exist", "rm -- -f");
    assertThat(lumeo.ok("rm a b a"))
        .containsPattern("^volume 'a' moved to the trash until .*, volume 'b' moved to the trash");
    assertThat(lumeo.ok("rm -f --now photos")).contains("'photos' deleted");
    lumeo.fails(2, "'a', 'b'; use --yes", "trash empty");
    assertThat(lumeo.ok("trash empty --yes")).contains("'a', 'b' purged");
  }

  @Test
  void poolHasTheAutoExtendOptionsOfAVolume() {
    makePhotos();
    lumeo.ok("pool set --auto-extend");
    assertThat(lumeo.ok("system show")).contains("80% by 20%");
    lumeo.ok("pool set --auto-extend-at 70% --auto-extend-step 30%");
    assertThat(lumeo.ok("system show")).contains("70% by 30%");
    assertThat(lumeo.ok("auto-extend explain")).contains("30 % when it is 70 % full");
    lumeo.fails(
        ExitCode.UNSUPPORTED.code(),
        "omit the threshold",
        "pool set --auto-extend-at 70 --auto-extend-step 1G");
    lumeo.ok("pool set --no-auto-extend");
    assertThat(lumeo.ok("system show")).doesNotContain("% by");
  }

  @Test
  void aThresholdOfZeroIsRefused() {
    makePhotos();
    lumeo.fails(2, "from 1 to 99", "volume set photos --auto-extend-at 0");
  }

  @Test
  void withoutLvmLocalIsThePoolAsInRest() {
    makePhotos();
    assertThat(lumeo.ok("volume show local:pool/photos")).contains("4 MiB");
    lumeo.ok("snapshot create local:pool/photos monday");
    lumeo.ok("policy add local:photos --daily");
    assertThat(lumeo.ok("snapshot list")).contains("photos@monday");
    assertThat(lumeo.ok("policy list")).contains("photos");
  }

  @Test
  void aSizeCanBeAnOption() {
    makePhotos();
    assertThat(lumeo.ok("volume create data --size 1G")).contains("of 1 GiB created");
    assertThat(lumeo.ok("volume resize data --size 2G")).contains("resized to 2 GiB");
    lumeo.fails(2, "the size is missing", "volume create other");
    lumeo.fails(2, "given twice", "volume create other 1G --size 2G");
  }

  @Test
  void wrongCommandSuggestsCorrectOne() {
    lumeo.fails(2, "with: lumeo snapshot create photos", "snapshot photos");
    lumeo.fails(2, "did you mean 'list'?", "snapshot lst");
    lumeo.fails(2, "'lumeo migration start'", "volume move photos");
    lumeo.fails(2, "unknown option '-t'; see", "list -t snapshot");
    lumeo.fails(2, "'lumeo pool list' lists", "system list");
    lumeo.fails(2, "did you mean '--file'?", "snapshot restore photos@monday --path /etc");
    lumeo.fails(2, "URLs can name a system", "ls https://db1:8443/photos");
  }

  @Test
  void hostShowAcceptsSystemAndHidesInternalTags() {
    makePhotos();
    lumeo.hasLvm = true;
    assertThat(lumeo.ok("system show local -o wide"))
        .contains("vg/home")
        .doesNotContain("lumeo.managed")
        .isEqualTo(lumeo.ok("system show local: -o wide"));
  }

  @Test
  void commandsAcceptTimeAndDestructiveOnesNameResolvedSnapshot() {
    makePhotos();
    lumeo.ok("snapshot create photos monday");
    lumeo.ok("snapshot create photos tuesday");
    assertThat(lumeo.ok("volume clone photos@latest try")).contains("a clone of 'tuesday'");
    assertThat(lumeo.ok("ls -a photos@latest")).hasLineCount(2).contains("photos@tuesday");
    lumeo.fails(15, "photos@tuesday is not currently exported", "volume export photos@latest");
    lumeo.fails(2, "standard output", "volume export photos - --format raw");
    lumeo.fails(2, "will be rolled back to pool/tuesday", "snapshot rollback photos@latest");
    lumeo.fails(2, "tuesday will be permanently deleted", "rm --now photos@latest");
    for (var unasked :
        List.of(
            "rm photos@latest",
            "rm -f --now photos@2999-01-01",
            "snapshot rollback photos@latest --yes",
            "snapshot rollback photos --to photos@latest --yes",
            "snapshot rename photos@latest old",
            "volume rename photos@latest old")) {
      lumeo.fails(3, "did you mean photos@tuesday?", unasked);
    }
    lumeo.ok("snapshot rename photos@monday latest");
    assertThat(lumeo.ok("rm photos@latest")).contains("'latest' moved to the trash");
  }

  @Test
  void theWayOutOfTheTrashRunsWhenPastedAlsoForANamesake() {
    makePhotos();
    lumeo.ok("rm photos");
    lumeo.ok("create photos 8M");
    paste(lumeo.ok("rm photos"), "trash restore");
    assertThat(lumeo.ok("ls")).containsPattern("photos +volume +8 MiB");
  }

  @Test
  void deletingLastVolumeOfPolicyIsReported() {
    makePhotos();
    lumeo.ok("create mail 4M");
    lumeo.ok("policy add photos mail --hourly");
    assertThat(lumeo.ok("rm mail")).doesNotContain("policy");
    assertThat(lumeo.ok("rm photos"))
        .contains("trash restore photos", "policy 'photos' no longer matches");
  }

  @Test
  void copiesAreListedByTheirVolumeAndAreNoImageFiles() {
    makePhotos();
    var backup = directory.resolve("bk");
    lumeo.ok("pool create --data-size 64M --dir " + backup);
    lumeo.ok("create mail 4M");
    lumeo.ok("snapshot copy photos " + backup);
    lumeo.ok("snapshot copy mail " + backup);
    assertThat(lumeo.ok("snapshot list " + backup + ":photos"))
        .hasLineCount(2)
        .contains(backup + ":photos@photos-");

    var image = directory.resolve("photos.qcow2");
    lumeo.fails(
        2,
        "qemu-img convert -f raw -O qcow2 \"$(lumeo volume export photos | head -n 1)\" " + image,
        "snapshot copy photos " + image);
    assertThat(image).doesNotExist();
    lumeo.fails(2, "-O raw", "snapshot copy photos photos.img");
    lumeo.fails(2, "unsupported URL", "snapshot copy photos https://db1:9000/backups");
  }
}
