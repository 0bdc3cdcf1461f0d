/** One way to evaluate a flag. Each has its own loop, so that none pays for a shared call site. */
interface Contender {
  /** Evaluates a flag for all contexts, and adds up the numbers of those for which it is on. */
  long pass(String key) throws Exception;
}
