/** Typed configs that take part in rollouts. Start with {@link guardian.config.Guardian}. */
package guardian.config;
