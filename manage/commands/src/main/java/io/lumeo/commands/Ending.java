package io.lumeo.commands;

/// Stops or kills a process.
interface Ending {
  void ask(ProcessHandle process);

  void kill(ProcessHandle process);

  Ending BY_SIGNALS =
      new Ending() {
        @Override
        public void ask(ProcessHandle process) {
          process.destroy();
        }

        @Override
        public void kill(ProcessHandle process) {
          process.destroyForcibly();
        }
      };
}
