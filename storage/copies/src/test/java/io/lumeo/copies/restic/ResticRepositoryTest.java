package io.lumeo.copies.restic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.copies.objects.InMemoryObjectStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the creation of repositories, their keys and their passwords.
class ResticRepositoryTest {
  private static final ScryptCost CHEAP = new ScryptCost(2, 2, 1);

  private final InMemoryObjectStore store = new InMemoryObjectStore();

  @Test
  void newKeysAreExpensiveUnlessAValidCostIsSet() throws Exception {
    assertThat(ScryptCost.of(null)).isEqualTo(new ScryptCost(32_768, 8, 3));
    assertThat(ScryptCost.of("18").n()).isEqualTo(262_144);
    for (var invalid : new String[] {"", "3", "19", "high"}) {
      assertThatThrownBy(() -> ScryptCost.of(invalid)).hasMessageContaining("from 4 to 18");
    }
  }

  @Test
  void onlyItsPasswordOpensARepository() throws Exception {
    assertThatThrownBy(() -> ResticRepository.open(store, "secret", store))
        .isInstanceOf(NotFound.class);
    create("secret");

    assertThat(ResticRepository.open(store, "secret", store).snapshots().snapshots()).isEmpty();
    assertThatThrownBy(() -> ResticRepository.open(store, "secrets", store))
        .isInstanceOf(Denied.class)
        .hasMessageNotContaining("secrets");
    assertThatThrownBy(() -> create("secret")).isInstanceOf(StorageException.AlreadyExists.class);
  }

  /// What release 0.3.0 made of `a密` in the C locale, in a password command, in ISO 8859-1 and in
  /// GBK.
  @ParameterizedTest
  @ValueSource(strings = {"a\uFFFD\uFFFD\uFFFD", "a???", "a\u00e5\u00af\u0086", "a\u7035\uFFFD"})
  void aMangledPasswordOpensWithItsOriginal(String mangled) throws Exception {
    create(mangled);

    for (var password : List.of("a密", mangled)) {
      assertThat(ResticRepository.open(store, password, store).snapshots().snapshots()).isEmpty();
    }
    ResticRepository.open(store, mangled, store).requireAuthentic();
    assertThatThrownBy(ResticRepository.open(store, "a密", store)::requireAuthentic)
        .isInstanceOf(Denied.class);
    assertThatThrownBy(() -> ResticRepository.open(store, "b密", store)).isInstanceOf(Denied.class);
  }

  @Test
  void anIntactPasswordHasNoOtherForms() throws Exception {
    create("a密");

    for (var other : List.of("a码", "a\uFFFD\uFFFD\uFFFD", "a???")) {
      assertThatThrownBy(() -> ResticRepository.open(store, other, store))
          .isInstanceOf(Denied.class);
    }
    assertThat(RepositoryPassword.mangledForms("only ASCII?")).isEmpty();
  }

  @Test
  void anInterruptedCreationKeepsItsKey() throws Exception {
    store.once(
        "put config",
        _ -> {
          throw new StorageException.Unavailable("crashed");
        });
    assertThatThrownBy(() -> create("secret")).isInstanceOf(StorageException.Unavailable.class);
    var keys = store.keys("keys/");

    create("secret");

    assertThat(store.keys("keys/")).hasSize(1).isEqualTo(keys);
  }

  @Test
  void concurrentCreationsNeverLeaveTwoMasterKeys() throws Exception {
    store.once("put keys/", _ -> create("first"));

    assertThatThrownBy(() -> create("second")).isInstanceOf(Busy.class);

    assertThat(store.keys("keys/")).hasSize(1);
    assertThat(ResticRepository.open(store, "first", store).snapshots().unreadable()).isEmpty();
  }

  @Test
  void aRepositoryWithoutItsConfigurationIsNotCreatedAgain() throws Exception {
    create("secret").save(FileKind.SNAPSHOT, Map.of());
    store.delete("config");

    assertThatThrownBy(() -> create("secret")).isInstanceOf(Damaged.class);
    assertThatThrownBy(() -> ResticRepository.open(store, "secret", store))
        .isInstanceOf(Damaged.class);
  }

  @Test
  void aForgedKeyCannotExhaustMemory() throws Exception {
    create("secret");
    var name = store.keys("keys/").getFirst();
    store.put(
        name,
        new String(store.get(name, 4096).orElseThrow(), UTF_8)
            .replace("\"N\":2", "\"N\":1073741824")
            .getBytes(UTF_8));

    assertThatThrownBy(() -> ResticRepository.open(store, "secret", store))
        .isInstanceOf(Damaged.class);
  }

  @Test
  void everyChangedBitFailsAuthentication() {
    var key = new ResticKey(ResticKey.randomBytes(ResticKey.BYTES));
    var sealed = key.encrypt("plaintext".getBytes(UTF_8));
    assertThat(key.decrypt(sealed).orElseThrow()).asString(UTF_8).isEqualTo("plaintext");
    for (int bit = 0; bit < 8 * sealed.length; bit++) {
      var changed = sealed.clone();
      changed[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(key.decrypt(changed)).isEmpty();
    }
  }

  @Test
  void recognizesIrreduciblePolynomials() {
    assertThat(ChunkerPolynomial.isIrreducible(0x25b468838dcb75L))
        .as("the example of the specification")
        .isTrue();
    assertThat(ChunkerPolynomial.isIrreducible(1L << 53 | 0b1000111)).isTrue();
    assertThat(ChunkerPolynomial.isIrreducible(1L << 53 | 0b11))
        .as("no trinomial of degree 53 is")
        .isFalse();
  }

  @Test
  void locksExpireByAgeOrWithTheirProcess() throws Exception {
    var repository = create("secret");
    var lock =
        new HashMap<String, Object>(
            Map.of("exclusive", true, "hostname", LocalProcess.HOST, "pid", Integer.MAX_VALUE));
    repository.save(FileKind.LOCK, lock); // of a dead restic
    repository.forget(List.of());

    for (var maybeAlive :
        List.of(Map.of("hostname", "elsewhere"), Map.of("pid", ProcessHandle.current().pid()))) {
      var other = new HashMap<>(lock);
      other.putAll(maybeAlive);
      repository.save(FileKind.LOCK, other);
      assertThatThrownBy(() -> repository.forget(List.of())).isInstanceOf(Busy.class);
      store.advance(Duration.ofMinutes(31));
      repository.forget(List.of());
    }

    lock.put("lumeo_pid_scope", "a container");
    repository.save(FileKind.LOCK, lock);
    assertThatThrownBy(() -> repository.forget(List.of())).isInstanceOf(Busy.class);
    store.advance(Duration.ofMinutes(31));

    lock.put("lumeo_pid_scope", LocalProcess.PID_SCOPE);
    repository.save(FileKind.LOCK, lock);
    repository.forget(List.of());

    assertThat(store.keys("locks/")).isEmpty();

    repository.save(FileKind.LOCK, Map.of("hostname", "elsewhere"));
    assertThatThrownBy(() -> repository.removeLocks(false)).isInstanceOf(Busy.class);
    assertThat(repository.removeLocks(true)).isOne();
    assertThat(repository.removeLocks(false)).isZero();
  }

  @Test
  void passwordsComeFromACommandAFileOrTheEnvironment(@TempDir Path directory) throws Exception {
    var file = Files.writeString(directory.resolve("password"), " from a file\n");
    var variables = new HashMap<String, String>();
    Function<String, Optional<String>> environment =
        name -> Optional.ofNullable(variables.get(name));
    assertThatThrownBy(() -> RepositoryPassword.read(null, null, environment))
        .isInstanceOf(InvalidArgument.class);

    variables.put("RESTIC_PASSWORD", "plain ");
    assertThat(RepositoryPassword.read(null, null, environment)).isEqualTo("plain ");
    variables.put("RESTIC_PASSWORD_FILE", file.toString());
    assertThat(RepositoryPassword.read(null, null, environment)).isEqualTo("from a file");
    variables.put("RESTIC_PASSWORD_COMMAND", "echo from a command");
    assertThat(RepositoryPassword.read(null, null, environment)).isEqualTo("from a command");
    assertThat(RepositoryPassword.read(file, null, environment)).isEqualTo("from a file");

    assertThatThrownBy(() -> RepositoryPassword.read(null, "echo hunter2; false", environment))
        .isInstanceOf(CommandFailed.class)
        .hasMessageNotContaining("hunter2");
    assertThatThrownBy(() ->
            RepositoryPassword.read(Files.write(file, new byte[] {'a', -1}), null, environment))
        .isInstanceOf(InvalidArgument.class);
  }

  private ResticRepository create(String password) throws StorageException {
    return ResticRepository.create(store, password, store, CHEAP);
  }
}
