"""The tests of other projects that cannot pass with the backend `das`, each with the reason."""
LOCAL_CORES = 'It expects the default backend to have as many workers as this machine has cores.'
NOT_REGISTERED = 'It names the backend in a local process that has not imported das_node.joblib.'
WALL_TIME = 'It limits its wall time to a few seconds, which a busy machine exceeds.'

EXCLUDED = {
    'test_backend_hinting_and_constraints': 'It expects loky to be the default backend.',
    'test_parallel_thread_limit': 'It expects the workers to divide the cores of this machine among their threads.',
    'test_threadpool_limitation_in_child_loky': 'It tests only loky.',
    'test_threadpool_limitation_in_child_context': 'It tests only loky.',
    'test_threadpool_limitation_in_child_override': 'It expects the workers to inherit the variables of the client.',
    'test_effective_n_jobs_None[negative-int-parallel_config]': LOCAL_CORES,
    'test_effective_n_jobs_None[negative-int-parallel_backend]': LOCAL_CORES,
    'test_nested_loop[back_compat_backend-das]': NOT_REGISTERED,
    'test_nested_loop[loky-das]': NOT_REGISTERED,
    'test_nested_loop[multiprocessing-das]': NOT_REGISTERED,
    'test_multiple_generator_call': WALL_TIME,
    'test_multiple_generator_call_managed': WALL_TIME,
    'test_multiple_generator_call_separated_gc': WALL_TIME,
}
