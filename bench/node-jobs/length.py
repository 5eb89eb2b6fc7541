def map(item: str) -> int:
    return len(item)
