"""The evaluation of flags, with the results of the server. It is imported only when an application asks for flags."""
